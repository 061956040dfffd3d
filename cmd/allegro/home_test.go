package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// newHome creates a home for a role, with an account whose password is "secret".
func newHome(t *testing.T, role p2p.Role) *home.Home {
	t.Helper()
	h, err := home.Create(filepath.Join(t.TempDir(), "home"), home.DefaultConfig(role))
	require.NoError(t, err)
	require.NoError(t, h.Provision(nil, "secret", home.RandomKDF))
	require.NoError(t, home.WriteNew(h.PasswordPath(), []byte("secret\n")))
	return h
}

func TestHomeErrors(t *testing.T) {
	disk := func(errno syscall.Errno) error {
		return fmt.Errorf("writing: %w", &fs.PathError{Op: "write", Path: "/srv/dave/config.toml", Err: errno})
	}
	for _, c := range []struct {
		err  error
		want int
	}{
		{home.ErrWrongPassword, cli.ExitVerify},
		{home.ErrInUse, cli.ExitUsage},
		{home.ErrTaken, cli.ExitUsage},
		{home.ErrKeyExists, cli.ExitUsage},
		{home.ErrNoKey, cli.ExitUsage},
		{errors.New("log.level is loud"), cli.ExitUsage},
		{disk(syscall.ENOENT), cli.ExitUsage},
		{disk(syscall.EACCES), cli.ExitUsage},
		{disk(syscall.EEXIST), cli.ExitUsage},
		{disk(syscall.ENOTDIR), cli.ExitUsage},
		{disk(syscall.ENOSPC), cli.ExitInternal},
		{disk(syscall.EROFS), cli.ExitInternal},
		{disk(syscall.EMFILE), cli.ExitInternal},
		{&os.LinkError{Op: "rename", Old: "a", New: "b", Err: syscall.EIO}, cli.ExitInternal},
		{cli.Fail(cli.ExitVerify, "kept: %w", disk(syscall.EIO)), cli.ExitVerify},
	} {
		if err := cli.HomeError(fmt.Errorf("home: %w", c.err)); !cli.HasCode(err) || cli.ExitCode(err) != c.want {
			t.Errorf("%v ends in %d, want %d", c.err, cli.ExitCode(err), c.want)
		}
	}
	if err := cli.HomeError(nil); err != nil {
		t.Errorf("no error became %v", err)
	}
	if err := cli.HomeError(context.Canceled); err != context.Canceled {
		t.Errorf("an interrupt became %v", err)
	}
}

func TestOpenHome(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	command(t, nil, "config", "get", "node.role", "--home", h.Dir()).expect(t, cli.ExitOK, "client")
	missing := filepath.Join(h.Dir(), "no one's")
	command(t, nil, "config", "get", "node.role", "--home", missing).expect(t, cli.ExitUsage,
		missing+" is not a peer's home directory", "hint: allegro init --role ROLE --home '"+strings.ReplaceAll(missing, "'", `'\''`)+"' creates one")
	t.Setenv("ALLEGRO_HOME", h.Dir())
	command(t, nil, "config", "get", "node.role").expect(t, cli.ExitOK, "client")
	command(t, nil, "config", "get", "node.role", "--home", missing).expect(t, cli.ExitUsage, missing)
	// A relative path is reported as an absolute one.
	t.Chdir(h.Dir())
	command(t, nil, "config", "get", "node.role", "--home", "none").expect(t, cli.ExitUsage, filepath.Join(h.Dir(), "none"))
}

// Other programs depend on the fields of the JSON output and on their order.
func TestIDDocument(t *testing.T) {
	for _, role := range []p2p.Role{p2p.RoleValidator, p2p.RoleClient, p2p.RoleAggregator} {
		h := newHome(t, role)
		h.Config().P2P.Listen = []string{"/ip4/127.0.0.1/tcp/7101", "/ip4/127.0.0.1/tcp/0", "/ip4/0.0.0.0/tcp/7102"}
		d, err := h.Describe(cli.BuildVersion())
		require.NoError(t, err)
		identity, err := h.Identity()
		require.NoError(t, err)
		key, account := "null", "null"
		if role == p2p.RoleValidator {
			public, err := cli.VotePublicKey(h)
			require.NoError(t, err)
			vote, err := h.VoteKey()
			require.NoError(t, err)
			inVault, err := api.VaultKeyOf(vote.Private)
			require.NoError(t, err)
			key = fmt.Sprintf("%q,\n  \"vault_key\": %q", public, inVault)
		}
		if role != p2p.RoleAggregator {
			accounts, err := h.Accounts()
			if err != nil || len(accounts) != 1 {
				t.Fatal(accounts, err)
			}
			account = `"` + netfile.Address(accounts[0]).String() + `"`
		}
		want := fmt.Sprintf(`{
  "schema": "allegro.id/v1",
  "name": %q,
  "role": %q,
  "peer_id": %q,
  "addresses": [
    "/ip4/127.0.0.1/tcp/7101/p2p/%s"
  ],
  "validator_key": %s,
  "account": %s,
  "seat_proof": null,
  "home": %q,
  "network_digest": null,
  "version": %q,
  "running": null
}
`, role, role, identity.PeerID(), identity.PeerID(), key, account, h.Dir(), cli.BuildVersion())
		var got strings.Builder
		require.NoError(t, cli.WriteJSON(&got, d))
		if got.String() != want {
			t.Errorf("document is\n%swant\n%s", &got, want)
		}
	}
	// Without addresses the list is empty, not null; without an account it is null.
	h := newHome(t, p2p.RoleClient)
	h.Config().Client.Account = netfile.Address{}
	d, err := h.Describe(cli.BuildVersion())
	if err != nil || d.Addresses == nil || d.Account != nil {
		t.Errorf("document is %+v, %v", d, err)
	}
}

// Keys cannot be created or imported while a process has locked the home.
func TestKeysOfARunningPeer(t *testing.T) {
	h := newHome(t, p2p.RoleValidator)
	lock, err := h.Lock("allegro validator run")
	require.NoError(t, err)
	copied := filepath.Join(t.TempDir(), "vote.pem")
	command(t, nil, "key", "export", "--kind", "validator", "--out", copied, "--home", h.Dir()).expect(t, cli.ExitOK)
	require.NoError(t, os.Remove(h.VoteKeyPath()))
	held := []string{"is in use by pid", "(allegro validator run, since", "stop it"}
	command(t, nil, "key", "new", "--kind", "validator", "--home", h.Dir()).expect(t, cli.ExitUsage, held...)
	command(t, nil, "key", "import", "--kind", "validator", "--home", h.Dir(), copied).expect(t, cli.ExitUsage, held...)
	command(t, nil, "key", "new", "--kind", "p2p", "--home", h.Dir()).expect(t, cli.ExitUsage, held...)
	r := command(t, nil, "config", "set", "log.level", "debug", "--home", h.Dir())
	r.expect(t, cli.ExitOK, "log.level = debug")
	if !strings.Contains(r.stderr, "(allegro validator run, since") || !strings.Contains(r.stderr, "restart it to apply the change") {
		t.Errorf("standard error says %q", r.stderr)
	}
	require.NoError(t, lock.Free())
	command(t, nil, "key", "import", "--kind", "validator", "--home", h.Dir(), copied).expect(t, cli.ExitOK, "imported the validator key")
	command(t, nil, "key", "show", "--home", h.Dir()).expect(t, cli.ExitOK, "vote key")
}

// A home that is in use has its own exit code, so that a service manager knows to retry. A vote key that is in use
// remains a configuration error.
func TestHomeOfARunningPeer(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	lock, err := h.LockForPeer(t.Context(), "allegro client run", nil)
	require.NoError(t, err)
	command(t, nil, "client", "run", "--home", h.Dir()).expect(t, cli.ExitInUse, "is in use by pid", "(allegro client run, since")
	command(t, nil, "client", "run", "--home", h.Dir(), "-o", "json").expect(t, cli.ExitInUse, `"code": "in_use"`)
	require.NoError(t, lock.Free())
}

// A failure in the middle of init leaves nothing behind.
func TestInitLeavesNoHalfHome(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "home")
	h, err := home.Create(dir, home.DefaultConfig(p2p.RoleClient))
	require.NoError(t, err)
	// The keystore cannot be written.
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "keystore")))
	if err := h.Provision(nil, "", home.RandomKDF); err == nil {
		t.Error("an account without a keystore")
	}
	require.NoError(t, h.Discard())
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is left: %v", dir, err)
	}
}

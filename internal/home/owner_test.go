//go:build e2e

package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
)

// another is a user who is not root.
const another = 65534

// giveAll gives a folder with all that is in it to another user.
func giveAll(t *testing.T, dir string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test changes file owners: run it as root")
	}
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, another, another))
	})
	require.NoError(t, err)
}

// allOf checks that a folder and all that is in it belong to another user.
func allOf(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if uid, gid := ids(info); uid != another || gid != another {
			t.Errorf("%s belongs to %d:%d", path, uid, gid)
		}
		return nil
	})
	require.NoError(t, err)
}

// What root does in the home of another user leaves nothing there that this user cannot open.
func TestRootLeavesAHomeToItsOwner(t *testing.T) {
	users := t.TempDir()
	giveAll(t, users)
	t.Setenv("HOME", users)
	t.Setenv("XDG_CACHE_HOME", "")
	dir := filepath.Join(users, "homes", "dave")
	c := DefaultConfig(p2p.RoleValidator)
	c.Log.File = "log/allegro.ndjson"
	h, err := Create(dir, c)
	require.NoError(t, err)
	allOf(t, users)

	require.NoError(t, os.RemoveAll(filepath.Join(dir, runName)))
	for _, key := range []string{h.IdentityPath(), h.VoteKeyPath()} {
		require.NoError(t, os.Remove(key))
	}
	if _, err := h.Set("log.level", "debug"); err != nil {
		t.Error(err)
	}
	if _, err := h.NewIdentity(); err != nil {
		t.Error(err)
	}
	if err := h.NewVoteKey(); err != nil {
		t.Error(err)
	}
	if err := h.SavePassword("secret"); err != nil {
		t.Error(err)
	}
	if _, err := h.NewAccount("secret", RandomKDF); err != nil {
		t.Error(err)
	}
	if _, err := h.MakeLog(); err != nil {
		t.Error(err)
	}
	if err := h.SaveRunning(Running{}); err != nil {
		t.Error(err)
	}
	for _, take := range []func() (*Lock, error){
		func() (*Lock, error) { return h.Lock("allegro pay") },
		func() (*Lock, error) { return h.LockVoteKey(testVoteKey, "allegro validator run") },
	} {
		l, err := take()
		require.NoError(t, err)
		if err := l.Free(); err != nil {
			t.Error(err)
		}
	}
	allOf(t, users)
}

// A config that a link leads to stays what its owner made it: a service may read it as a member
// of its group.
func TestSetKeepsOwnerAndModeBehindALink(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	elsewhere := filepath.Join(t.TempDir(), "dave.toml")
	require.NoError(t, errors.Join(os.Rename(h.ConfigPath(), elsewhere), os.Symlink(elsewhere, h.ConfigPath()), os.Chmod(elsewhere, 0o640)))
	giveAll(t, h.Dir())
	require.NoError(t, os.Chown(elsewhere, 0, another))
	if _, err := h.Set("log.level", "debug"); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(elsewhere)
	require.NoError(t, err)
	if uid, gid := ids(info); uid != 0 || gid != another || info.Mode().Perm() != 0o640 {
		t.Errorf("it belongs to %d:%d with mode %04o", uid, gid, info.Mode().Perm())
	}
}

// Who is not let into a home is told whose it is.
func TestStranger(t *testing.T) {
	dir := t.TempDir()
	denied := func(path string) error {
		return fmt.Errorf("config: %w", &fs.PathError{Op: "open", Path: path, Err: syscall.EACCES})
	}
	if path, owner := Stranger(denied(dir)); path != "" || owner != "" {
		t.Errorf("one's own %s belongs to %s", path, owner)
	}
	giveAll(t, dir)
	for _, path := range []string{dir, filepath.Join(dir, "client", configName)} {
		if got, owner := Stranger(denied(path)); got != dir || owner == "" || owner == "root" {
			t.Errorf("%s: %s belongs to %s", path, got, owner)
		}
	}
	if path, _ := Stranger(&fs.PathError{Op: "open", Path: dir, Err: syscall.EIO}); path != "" {
		t.Errorf("a broken disk is a matter of the owner of %s", path)
	}
}

// What was made without a thought of its owner is given away afterwards.
func TestAFullFolderIsGivenAway(t *testing.T) {
	users := t.TempDir()
	giveAll(t, users)
	require.NoError(t, os.MkdirAll(filepath.Join(users, "demo", "alice", "data"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(users, "demo", "alice", "data", "log"), nil, 0o600))
	require.NoError(t, InheritAll(users))
	allOf(t, users)
}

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

// otherUser is the id of a user other than root.
const otherUser = 65534

// chownAll assigns a directory tree to otherUser.
func chownAll(t *testing.T, dir string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test changes file owners: run it as root")
	}
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, otherUser, otherUser))
	})
	require.NoError(t, err)
}

// requireOtherOwner checks that a directory tree belongs to otherUser.
func requireOtherOwner(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		if uid, gid := ids(info); uid != otherUser || gid != otherUser {
			t.Errorf("%s belongs to %d:%d", path, uid, gid)
		}
		return nil
	})
	require.NoError(t, err)
}

// Everything that root creates in another user's home belongs to that user.
func TestRootLeavesAHomeToItsOwner(t *testing.T) {
	users := t.TempDir()
	chownAll(t, users)
	t.Setenv("HOME", users)
	t.Setenv("XDG_CACHE_HOME", "")
	dir := filepath.Join(users, "homes", "dave")
	c := DefaultConfig(p2p.RoleValidator)
	c.Log.File = "log/allegro.ndjson"
	h, err := Create(dir, c)
	require.NoError(t, err)
	requireOtherOwner(t, users)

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
	requireOtherOwner(t, users)
}

// A config behind a symbolic link keeps its owner and mode, since a service may read it through its group.
func TestSetKeepsOwnerAndModeBehindALink(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	elsewhere := filepath.Join(t.TempDir(), "dave.toml")
	require.NoError(t, errors.Join(os.Rename(h.ConfigPath(), elsewhere), os.Symlink(elsewhere, h.ConfigPath()), os.Chmod(elsewhere, 0o640)))
	chownAll(t, h.Dir())
	require.NoError(t, os.Chown(elsewhere, 0, otherUser))
	if _, err := h.Set("log.level", "debug"); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(elsewhere)
	require.NoError(t, err)
	if uid, gid := ids(info); uid != 0 || gid != otherUser || info.Mode().Perm() != 0o640 {
		t.Errorf("it belongs to %d:%d with mode %04o", uid, gid, info.Mode().Perm())
	}
}

// ForeignOwner names the owner of an inaccessible home.
func TestStranger(t *testing.T) {
	dir := t.TempDir()
	denied := func(path string) error {
		return fmt.Errorf("config: %w", &fs.PathError{Op: "open", Path: path, Err: syscall.EACCES})
	}
	if path, owner := ForeignOwner(denied(dir)); path != "" || owner != "" {
		t.Errorf("this user's %s is reported as belonging to %s", path, owner)
	}
	chownAll(t, dir)
	for _, path := range []string{dir, filepath.Join(dir, "client", configName)} {
		if got, owner := ForeignOwner(denied(path)); got != dir || owner == "" || owner == "root" {
			t.Errorf("%s: %s belongs to %s", path, got, owner)
		}
	}
	if path, _ := ForeignOwner(&fs.PathError{Op: "open", Path: dir, Err: syscall.EIO}); path != "" {
		t.Errorf("an I/O error was blamed on the owner of %s", path)
	}
}

// InheritAll assigns an existing tree to the owner of its root.
func TestAFullFolderIsGivenAway(t *testing.T) {
	users := t.TempDir()
	chownAll(t, users)
	require.NoError(t, os.MkdirAll(filepath.Join(users, "demo", "alice", "data"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(users, "demo", "alice", "data", "log"), nil, 0o600))
	require.NoError(t, InheritAll(users))
	requireOtherOwner(t, users)
}

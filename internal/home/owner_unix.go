//go:build unix

package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// give gives a file or folder to whom another one belongs. Only root can; everybody else has
// made it as that owner. It stays root's if the other one does not exist, or is a folder for
// everybody such as /tmp.
func give(path, like string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	to, err := os.Stat(like)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || to.IsDir() && to.Mode().Perm()&0o002 != 0 {
		return err
	}
	is, err := os.Lstat(path)
	if err != nil {
		return err
	}
	uid, gid := ids(to)
	if u, g := ids(is); u == uid && (g == gid || to.IsDir()) { // a folder's group is no rule for what is in it
		return nil
	}
	if err := os.Lchown(path, int(uid), int(gid)); err != nil {
		return fmt.Errorf("%s belongs to %s, and new files cannot be assigned to that user; run the command as that user: %w", like, Owner(to), err)
	}
	return nil
}

// ids are the user and the group to whom a file belongs.
func ids(info fs.FileInfo) (uid, gid uint32) {
	system := info.Sys().(*syscall.Stat_t)
	return system.Uid, system.Gid
}

// Owner names the user to whom a file belongs.
func Owner(info fs.FileInfo) string {
	uid, _ := ids(info)
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "user " + id
}

// Stranger returns what of another user's a process was not let into, and who that is; nothing
// if that is not what an error is about.
func Stranger(err error) (path, owner string) {
	denied := new(fs.PathError)
	if !errors.Is(err, fs.ErrPermission) || !errors.As(err, &denied) {
		return "", ""
	}
	path = denied.Path
	info, err := os.Stat(path)
	for ; err != nil && path != filepath.Dir(path); info, err = os.Stat(path) {
		path = filepath.Dir(path) // one of the folders above is closed
	}
	if err != nil {
		return "", ""
	}
	if uid, _ := ids(info); int(uid) == os.Geteuid() {
		return "", ""
	}
	return path, Owner(info)
}

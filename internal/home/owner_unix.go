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

// chownLike assigns path to the owner of ownerRef. It does nothing unless the process runs as root, since any other
// user already owns the files that it creates. It also does nothing if ownerRef is missing or is a world-writable
// directory such as /tmp.
func chownLike(path, ownerRef string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	to, err := os.Stat(ownerRef)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || to.IsDir() && to.Mode().Perm()&0o002 != 0 {
		return err
	}
	current, err := os.Lstat(path)
	if err != nil {
		return err
	}
	uid, gid := ids(to)
	if u, g := ids(current); u == uid && (g == gid || to.IsDir()) { // files need not have their directory's group
		return nil
	}
	if err := os.Lchown(path, int(uid), int(gid)); err != nil {
		return fmt.Errorf("%s belongs to %s, and new files cannot be assigned to that user; run the command as that user: %w", ownerRef, Owner(to), err)
	}
	return nil
}

// ids returns a file's user and group ids.
func ids(info fs.FileInfo) (uid, gid uint32) {
	system := info.Sys().(*syscall.Stat_t)
	return system.Uid, system.Gid
}

// Owner returns the name of a file's owner.
func Owner(info fs.FileInfo) string {
	uid, _ := ids(info)
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "user " + id
}

// ForeignOwner explains a permission error: it returns the inaccessible path and the other user who owns it. For any other
// error it returns empty strings.
func ForeignOwner(err error) (path, owner string) {
	denied := new(fs.PathError)
	if !errors.Is(err, fs.ErrPermission) || !errors.As(err, &denied) {
		return "", ""
	}
	path = denied.Path
	info, err := os.Stat(path)
	for ; err != nil && path != filepath.Dir(path); info, err = os.Stat(path) {
		path = filepath.Dir(path) // a parent directory is inaccessible
	}
	if err != nil {
		return "", ""
	}
	if uid, _ := ids(info); int(uid) == os.Geteuid() {
		return "", ""
	}
	return path, Owner(info)
}

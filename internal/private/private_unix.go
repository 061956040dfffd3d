//go:build unix

package private

import (
	"fmt"
	"io/fs"
	"os"

	"github.com/allegro-p2p/allegro/internal/shell"
)

// Exposure says what opens a file or folder to others, as words that follow its path. It is empty if
// nothing does.
func Exposure(_ string, mode fs.FileMode) (string, error) {
	if mode.Perm()&0o077 == 0 {
		return "", nil
	}
	return fmt.Sprintf("has mode %04o", mode.Perm()), nil
}

// Remedy is the command that closes a file or folder to others.
func Remedy(path string, folder bool) string {
	if folder {
		return "chmod 700 " + shell.Word(path)
	}
	return "chmod 600 " + shell.Word(path)
}

// CreateTemp makes a private file whose name begins with prefix.
func CreateTemp(dir, prefix string) (*os.File, error) { return os.CreateTemp(dir, prefix) }

// Mkdir makes a private folder. The error wraps [fs.ErrExist] if something is there.
func Mkdir(dir string) error { return os.Mkdir(dir, 0o700) }

// MkdirAll makes a private folder and those above it that are missing.
func MkdirAll(dir string) error { return os.MkdirAll(dir, 0o700) }

// Adopt prepares an empty folder for private files. On Unix they inherit nothing from it, so it
// stays as it is.
func Adopt(string) error { return nil }

//go:build unix

package home

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
)

// socketName is the API's socket in run/.
const socketName = "api.sock"

// maxSocketPath is the longest path that a Unix socket can have on every system.
const maxSocketPath = 100

// SocketPath is where the API's socket is: in the home, or, if that path is too long
// for a socket, in the system's folder for temporary files under a name that follows
// from the home's.
func (h *Home) SocketPath() (string, error) {
	dir, err := filepath.Abs(h.dir)
	if err != nil {
		return "", fmt.Errorf("path of the API's socket: %w", err)
	}
	if path := filepath.Join(dir, runName, socketName); len(path) <= maxSocketPath {
		return path, nil
	}
	digest := sha256.Sum256([]byte(dir))
	path := filepath.Join(os.TempDir(), fmt.Sprintf("allegro-%x.sock", digest[:8]))
	if len(path) > maxSocketPath {
		return "", fmt.Errorf("%s and %s are both too long for the API's socket path: use a shorter home directory or a shorter TMPDIR", dir, os.TempDir())
	}
	return path, nil
}

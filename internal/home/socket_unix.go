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

// maxSocketPath is a path length that every system allows for a Unix socket.
const maxSocketPath = 100

// SocketPath returns the path of the API socket. It is in the home unless that path would be too long. In that case it
// is in the temporary directory, under a name derived from the home's path.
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

package home

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
)

// pipeSalt makes this process's pipe names hard to guess. All users share one namespace, so another user could block
// the peer by taking a name first.
var pipeSalt = rand.Text()

// SocketPath returns the named pipe on which this process serves the API. Other processes get it from [Home.Running].
func (h *Home) SocketPath() (string, error) {
	dir, err := filepath.Abs(h.dir)
	if err != nil {
		return "", fmt.Errorf("name of the API's pipe: %w", err)
	}
	digest := sha256.Sum256([]byte(pipeSalt + dir))
	return fmt.Sprintf(`\\.\pipe\allegro-%x`, digest[:16]), nil
}

package home

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"path/filepath"
)

// pipeSalt makes the names of this process's pipes hard to guess. All users share those names, and
// one who took a name first would keep the peer from starting.
var pipeSalt = rand.Text()

// SocketPath is the named pipe on which this process serves the API. Other processes find it by
// [Home.Running].
func (h *Home) SocketPath() (string, error) {
	dir, err := filepath.Abs(h.dir)
	if err != nil {
		return "", fmt.Errorf("name of the API's pipe: %w", err)
	}
	digest := sha256.Sum256([]byte(pipeSalt + dir))
	return fmt.Sprintf(`\\.\pipe\allegro-%x`, digest[:16]), nil
}

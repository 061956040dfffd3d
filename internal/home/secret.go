package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/client/webhook"
)

// MakeSecret generates, stores and returns a webhook secret. If the file exists, it returns "" and leaves the file
// unchanged, since a receiver may rely on it.
func (h *Home) MakeSecret() (string, error) {
	path := h.SecretPath()
	if _, err := os.Lstat(path); err == nil {
		return "", nil
	}
	secret := webhook.GenerateSecret()
	err := MakeFolder(filepath.Dir(path))
	if err == nil {
		err = writeNew(path, []byte(secret+"\n"), h.dir)
	}
	switch {
	case errors.Is(err, fs.ErrExist): // another process was faster
		return "", nil
	case err != nil:
		return "", fmt.Errorf("delivery.secret_file: writing %s: %w", path, err)
	}
	return secret, nil
}

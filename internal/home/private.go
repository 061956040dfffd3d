package home

import (
	"os"
	"path/filepath"
)

// PrivatePath is a file or directory that only its owner may access.
type PrivatePath struct {
	Path   string
	Secret bool // it holds a key or a password
}

// PrivatePaths returns the home's private paths, including those that do not exist.
func (h *Home) PrivatePaths() []PrivatePath {
	out := []PrivatePath{{h.dir, false}, {h.ConfigPath(), false}}
	for _, name := range []string{keysName, storeName, dataName, runName} {
		out = append(out, PrivatePath{filepath.Join(h.dir, name), false})
	}
	out = append(out, PrivatePath{h.IdentityPath(), true}, PrivatePath{h.VoteKeyPath(), true})
	invoice, pay := h.TokenPaths()
	out = append(out, PrivatePath{invoice, true}, PrivatePath{pay, true})
	if path := h.PasswordPath(); path != "" {
		out = append(out, PrivatePath{path, true})
	}
	// An unreadable keystore is reported when an account is opened.
	entries, _ := os.ReadDir(filepath.Join(h.dir, storeName))
	for _, e := range entries {
		if e.Type().IsRegular() {
			out = append(out, PrivatePath{filepath.Join(h.dir, storeName, e.Name()), true})
		}
	}
	return out
}

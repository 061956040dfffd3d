package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/client/contacts"
)

// Contacts reads the address book, which is local to this home. It returns an empty book if the file is missing.
func (h *Home) Contacts() (contacts.Book, error) {
	path := filepath.Join(h.dir, contacts.FileName)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return contacts.Book{}, nil
	}
	if err != nil {
		return contacts.Book{}, fmt.Errorf("contacts: %w", err)
	}
	book, err := contacts.Parse(data)
	if err != nil {
		return contacts.Book{}, fmt.Errorf("%s: %w", path, err)
	}
	return book, nil
}

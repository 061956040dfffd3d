package home

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"filippo.io/age"
)

// A move leaves at most one home that can vote, whichever step is interrupted or repeated. The new home creates a key
// pair, whose public half is its ticket. The old home gives up its vote key for that ticket, and encrypts its files to
// it. The new home deletes the private half when it has imported them.

// exportedPrefix is followed by the ticket in the name of an exported vote key. Every version refuses to run without
// the usual name.
const exportedPrefix = "validator.exported."

// ErrExported means that a validator has moved to another home.
var ErrExported = errors.New("has been exported and must never run here again: start it in its new home")

// exportedTo returns the ticket to which the home was exported, or "".
func (h *Home) exportedTo() (string, error) {
	names, err := fs.Glob(os.DirFS(filepath.Join(h.dir, keysName)), exportedPrefix+"*")
	if len(names) == 0 {
		return "", err
	}
	return strings.TrimPrefix(names[0], exportedPrefix), nil
}

// Export permanently disables a stopped validator, and writes it to a file that only the home with the ticket can import.
// It can be repeated with the same ticket. The caller holds the home's lock.
func (h *Home) Export(ticket, file string) error {
	recipient, err := age.ParseX25519Recipient(strings.TrimSpace(ticket))
	if err != nil {
		return errors.New("the ticket is not valid: copy the one that allegro validator import prints on the new host")
	}
	if _, err := os.Lstat(file); err == nil {
		return fmt.Errorf("%s exists: name a new file", file)
	}
	return writeStream(file, 0o600, file, renameNew, func(w io.Writer) error {
		if err := h.retire(recipient.String()); err != nil {
			return err
		}
		sealed, err := age.Encrypt(w, recipient)
		if err != nil {
			return err
		}
		archive := tar.NewWriter(sealed)
		for _, name := range []string{keysName, storeName, dataName, networkName, configName} {
			if err := h.archive(archive, name); err != nil {
				return err
			}
		}
		return errors.Join(archive.Close(), sealed.Close())
	})
}

// retire durably assigns the vote key to a ticket.
func (h *Home) retire(ticket string) error {
	retired := filepath.Join(h.dir, keysName, exportedPrefix+ticket)
	switch earlier, err := h.exportedTo(); {
	case err != nil:
		return err
	case earlier == ticket:
		return replace(retired, retired) // an interrupted call may not have synced the name
	case earlier != "":
		return fmt.Errorf("this validator has been exported to ticket %s, and a second home could vote twice: use that ticket", earlier)
	}
	if _, err := h.VoteKey(); err != nil {
		return err
	}
	if _, err := h.Network(); err != nil {
		return err
	}
	return replace(h.VoteKeyPath(), retired)
}

// archive adds a file or directory of the home. It follows symbolic links, so that a linked database is not left behind.
func (h *Home) archive(w *tar.Writer, name string) error {
	f, err := os.Open(filepath.Join(h.dir, name))
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.IsDir() {
		children, err := f.Readdirnames(0)
		for _, child := range children {
			if err == nil && !strings.HasPrefix(child, ".") && child != "lost+found" {
				err = h.archive(w, path.Join(name, child))
			}
		}
		return err
	}
	if strings.HasPrefix(name, path.Join(keysName, exportedPrefix)) {
		name = path.Join(keysName, voteKeyName)
	}
	if err := w.WriteHeader(&tar.Header{Name: name, Size: info.Size(), Mode: 0o600}); err != nil {
		return err
	}
	_, err = io.Copy(w, f)
	return err
}

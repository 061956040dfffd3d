package home

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"
	"github.com/allegro-p2p/allegro/internal/private"
)

// ticketName is the file with the private half of a ticket; see export.go.
const ticketName = "ticket.key"

// PrepareImport makes a missing or empty directory the destination of a move, and returns its ticket for [Home.Export].
// A repeated call returns the same ticket.
func PrepareImport(dir string) (string, error) {
	identity, err := readTicket(dir)
	if errors.Is(err, fs.ErrNotExist) {
		identity, err = newTicket(dir)
	}
	if err != nil {
		return "", err
	}
	return identity.Recipient().String(), nil
}

func newTicket(dir string) (*age.X25519Identity, error) {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("%s %w", dir, ErrTaken)
	}
	identity, err := age.GenerateX25519Identity()
	if err := errors.Join(err, MakeFolder(dir), private.Adopt(dir)); err != nil {
		return nil, err
	}
	return identity, writeNew(filepath.Join(dir, ticketName), []byte(identity.String()), dir)
}

// readTicket returns the unused ticket of a directory. The error wraps [fs.ErrNotExist] if it has none.
func readTicket(dir string) (*age.X25519Identity, error) {
	if _, err := os.Lstat(filepath.Join(dir, configName)); !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(err, fmt.Errorf("%s is already a home: an import would replace its record of votes", dir))
	}
	data, err := ReadPrivate(filepath.Join(dir, ticketName))
	if err != nil {
		return nil, err
	}
	return age.ParseX25519Identity(strings.TrimSpace(string(data)))
}

// Import completes a move into a directory that [PrepareImport] has prepared. The directory becomes a home only when all
// files are verified and synced. Until then Import can be repeated, and afterwards it fails.
func Import(dir string, export io.Reader, command string) (err error) {
	if _, err := readTicket(dir); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s has no ticket: only the directory whose ticket the export names can import it", dir)
	} else if err != nil {
		return err
	}
	h := &Home{dir: dir}
	lock, err := h.Lock(command)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Free()) }()
	identity, err := readTicket(dir) // another import may have finished before the lock was free
	if err != nil {
		return err
	}
	plain, err := age.Decrypt(export, identity)
	if err != nil {
		return fmt.Errorf("the file is not an export for the ticket %s: %w", identity.Recipient(), err)
	}
	config, err := h.extract(plain)
	if err != nil {
		return fmt.Errorf("the import is incomplete and can be repeated: %w", err)
	}
	if err := writeNew(h.ConfigPath(), config, dir); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dir, ticketName))
}

// extract replaces the files of an earlier attempt by those of an archive, except config.toml, which it returns.
func (h *Home) extract(plain io.Reader) (config []byte, err error) {
	folders := []string{keysName, storeName, dataName}
	for _, name := range folders {
		if path := filepath.Join(h.dir, name); err == nil {
			err = errors.Join(os.RemoveAll(path), MakeFolder(path))
		}
	}
	for archive := tar.NewReader(plain); err == nil; {
		var header *tar.Header
		if header, err = archive.Next(); errors.Is(err, io.EOF) && config != nil {
			_, err = io.Copy(io.Discard, plain) // the end of the stream is authenticated too
			return config, err
		} else if err != nil {
			break
		}
		switch top, _, _ := strings.Cut(header.Name, "/"); {
		case header.Name == configName:
			config, err = io.ReadAll(io.LimitReader(archive, 1<<20))
		case header.Name == networkName, slices.Contains(folders, top):
			err = h.extractFile(header.Name, archive)
		default:
			err = fmt.Errorf("unexpected file %q", header.Name)
		}
	}
	return nil, err
}

func (h *Home) extractFile(name string, content io.Reader) error {
	local, err := filepath.Localize(name)
	if err != nil {
		return fmt.Errorf("file %q: %w", name, err)
	}
	path := filepath.Join(h.dir, local)
	if err := MakeFolder(filepath.Dir(path)); err != nil {
		return err
	}
	return writeStream(path, 0o600, h.dir, replace, func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	})
}

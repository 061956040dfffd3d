package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// LogPath returns the path of the log file, or "" if none is configured.
func (h *Home) LogPath() string { return h.resolve(h.config.Log.File) }

// CheckLog returns an error if the configured log path is unusable. A missing file is fine. A directory is rejected
// because log rotation would rename it, even if it held the peer's database.
func (h *Home) CheckLog() error {
	path := h.LogPath()
	if path == "" {
		return nil
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err == nil && info.IsDir():
		err = &fs.PathError{Op: "open", Path: path, Err: syscall.EISDIR}
	}
	if err != nil {
		return fmt.Errorf("log.file: %w", err)
	}
	return nil
}

// MakeLog creates the log file if it is missing and returns its path, or "" if none is configured.
func (h *Home) MakeLog() (string, error) {
	path := h.LogPath()
	if path == "" {
		return "", nil
	}
	if err := h.CheckLog(); err != nil {
		return "", err
	}
	err := MakeFolder(filepath.Dir(path))
	if err != nil {
		return "", fmt.Errorf("log.file: %w", err)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err == nil {
		err = errors.Join(f.Close(), h.Own(path))
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("log.file: %w", err)
	}
	return path, nil
}

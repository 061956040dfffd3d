package home

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// runningName is the file in run/ that stores [Running].
const runningName = "api.json"

// Running describes a running peer, so that commands can reach it. It is stored in run/api.json.
type Running struct {
	PID       int       `json:"pid"`
	API       string    `json:"api"` // path of the Unix socket or named pipe
	PeerID    string    `json:"peer_id"`
	Addresses []string  `json:"addresses"` // multiaddrs with /p2p/
	Metrics   string    `json:"metrics"`   // URL; empty if not served
	HTTP      string    `json:"http"`      // URL of an aggregator's page and API; empty if not served
	Started   time.Time `json:"started"`
}

// ErrNotRunning means that no peer is running in the home.
var ErrNotRunning = errors.New("no peer is running in this home")

// SaveRunning writes run/api.json.
func (h *Home) SaveRunning(r Running) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding %s: %w", runningName, err)
	}
	return write(filepath.Join(h.dir, runName, runningName), data, 0o600, h.dir)
}

// Running reads run/api.json. The error wraps [ErrNotRunning] if the file is missing.
func (h *Home) Running() (Running, error) {
	var data []byte
	err := retryWhileBusy(func() (err error) {
		data, err = os.ReadFile(filepath.Join(h.dir, runName, runningName))
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return Running{}, ErrNotRunning
	}
	if err != nil {
		return Running{}, fmt.Errorf("reading %s: %w", runningName, err)
	}
	var r Running
	if err := json.Unmarshal(data, &r); err != nil {
		return Running{}, fmt.Errorf("reading %s: %w", runningName, err)
	}
	return r, nil
}

// RemoveRunning removes run/api.json.
func (h *Home) RemoveRunning() error {
	err := retryWhileBusy(func() error { return os.Remove(filepath.Join(h.dir, runName, runningName)) })
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing %s: %w", runningName, err)
	}
	return nil
}

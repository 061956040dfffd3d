package main

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/allegro-p2p/allegro/client/orders"
)

// orderLog is the shop's append-only log, with one line per message. The rest of the shop follows this file to hand
// over or reclaim goods.
type orderLog struct {
	mu   sync.Mutex // guards the fields below
	file *os.File
	has  map[string]bool // by message id: tx id and kind
}

// openLog opens the log and reads its message ids. It truncates a line that a crash left incomplete: that message was
// not acknowledged and will be delivered again.
func openLog(path string) (_ *orderLog, err error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	whole := data[:bytes.LastIndexByte(data, '\n')+1]
	l := &orderLog{has: make(map[string]bool)}
	for line := range strings.Lines(string(whole)) {
		l.has[strings.Fields(line)[0]] = true
	}
	if l.file, err = os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	// Sync the previous run's lines before any of them is acknowledged.
	return l, errors.Join(os.Truncate(path, int64(len(whole))), l.file.Sync(), syncFolder(filepath.Dir(path)))
}

// syncFolder makes a new file's directory entry durable.
func syncFolder(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows syncs the entry with the file
	}
	folder, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}

// record appends a message durably, and returns false for a duplicate. A write error ends the program; the message is
// delivered again after the restart.
func (l *orderLog) record(d *orders.Document) (isNew bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.has[d.MessageID] {
		return false
	}
	_, err := fmt.Fprintln(l.file, d.MessageID, d.Payer, d.Asset, d.Amount, verdictOf(d), d.Note)
	if err = errors.Join(err, l.file.Sync()); err != nil {
		log.Fatal("receiver: recording an order: ", err)
	}
	l.has[d.MessageID] = true
	return true
}

// verdictOf returns how the payment compares with its request, or "none". The QC does not cover the verdict, so only
// known values are logged.
func verdictOf(d *orders.Document) orders.Verdict {
	if d.Request != nil {
		switch v := d.Request.Verdict; v {
		case orders.Exact, orders.Under, orders.Over, orders.Double, orders.WrongAsset:
			return v
		}
	}
	return "none"
}

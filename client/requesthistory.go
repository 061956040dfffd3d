package client

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/printable"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// newest returns the last request with a note that was created before until, even if it was evicted or removed. A zero
// until means no limit.
func (l *Requests) newest(text string, until time.Time) (newest KeptRequest, err error) {
	note := fastpay.NoteHash(text)
	if kept, ok := l.ByNote(note); ok && (until.IsZero() || kept.Made.Before(until)) {
		return kept, nil
	}
	for _, prefix := range []byte{storekey.ClientOldRequest, storekey.ClientRemovedRequest} {
		upper := []byte{prefix + 1}
		if !until.IsZero() {
			upper = archiveKey(prefix, until)
		}
		err := l.store.Range(archiveKey(prefix, newest.Made), upper, true, func(key, value []byte) (more bool, err error) {
			if !bytes.HasSuffix(key, note[:]) {
				return true, nil
			}
			newest, err = l.parse(value)
			newest.Removed = prefix == storekey.ClientRemovedRequest
			return false, err
		})
		if err != nil {
			return newest, err
		}
	}
	if newest.Made.IsZero() {
		return newest, fmt.Errorf("%w: %s", ErrNoInvoice, printable.Quote(text))
	}
	return newest, nil
}

// history returns a function that finds the creation time of the request that had a note at a given time, or zero if
// there is none. Its first call reads the keys of all requests.
func (l *Requests) history() func(note common.Hash, at time.Time) (time.Time, error) {
	read := sync.OnceValues(func() (map[common.Hash][]int64, error) {
		made := make(map[common.Hash][]int64)
		for _, kept := range l.List() {
			made[fastpay.NoteHash(kept.Note)] = []int64{kept.Made.UnixMicro()}
		}
		for _, prefix := range []byte{storekey.ClientOldRequest, storekey.ClientRemovedRequest} {
			err := l.store.Each([]byte{prefix}, func(key, _ []byte) error {
				note := common.BytesToHash(key[9:])
				made[note] = append(made[note], int64(binary.BigEndian.Uint64(key[1:9])))
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
		return made, nil
	})
	return func(note common.Hash, at time.Time) (last time.Time, err error) {
		all, err := read()
		for _, micros := range all[note] {
			if made := time.UnixMicro(micros); made.After(last) && !made.After(at) {
				last = made
			}
		}
		return last, err
	}
}

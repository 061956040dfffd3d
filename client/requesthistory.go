package client

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/printable"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

func archiveKey(prefix byte, made time.Time) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefix}, uint64(max(made.UnixMicro(), 0)))
}

func endedKey(note common.Hash) []byte {
	return append([]byte{storekey.ClientEndedRequest}, note[:]...)
}

// archive adds to a write batch the move of the newest request with a note to the archive.
func (l *Requests) archive(w *replica.Write, old KeptRequest) error {
	paid, err := l.paidSince(&old)
	if err != nil {
		return err
	}
	old.paid = &paid
	value, err := old.encode()
	if err != nil {
		return err
	}
	prefix, note := byte(storekey.ClientOldRequest), fastpay.NoteHash(old.Note)
	if old.Removed {
		prefix = storekey.ClientRemovedRequest
	}
	key := append(archiveKey(prefix, old.Made), note[:]...)
	return errors.Join(w.Delete(requestKey(note)), w.Set(key, value), w.Set(endedKey(note), key))
}

// freezeArchived records the paid amount of the newest archived request with a note, before that note is reused.
func (l *Requests) freezeArchived(w *replica.Write, note common.Hash) error {
	old, ok, err := l.archived(note)
	if !ok {
		return err
	}
	return l.archive(w, old)
}

// archived returns the newest evicted or removed request with a note hash.
func (l *Requests) archived(note common.Hash) (kept KeptRequest, ok bool, err error) {
	key, err := l.store.Get(endedKey(note))
	if err != nil || len(key) == 0 {
		return kept, false, err
	}
	value, err := l.store.Get(key)
	if err != nil {
		return kept, false, err
	}
	kept, err = l.parse(value)
	kept.Removed = key[0] == storekey.ClientRemovedRequest
	return kept, err == nil, err
}

// last returns the newest request with a note hash, whether it is active or not. It may not be durable yet.
func (l *Requests) last(note common.Hash) (KeptRequest, bool, error) {
	if kept, ok := l.active(note); ok {
		return kept, true, nil
	}
	return l.archived(note)
}

// indexArchive builds the index that archived uses, if an earlier version wrote the store.
func (l *Requests) indexArchive() error {
	marker := []byte{storekey.ClientEndedRequest}
	if complete, err := l.store.Get(marker); complete != nil || err != nil {
		return err
	}
	index := map[string][]byte{string(marker): {1}}
	err := l.eachArchived(func(note common.Hash, key []byte) {
		if at := string(endedKey(note)); index[at] == nil || bytes.Compare(index[at][1:], key[1:]) < 0 {
			index[at] = bytes.Clone(key)
		}
	})
	if err != nil {
		return err
	}
	return l.store.Put(index, false) // after a crash it is built again
}

// eachArchived visits the keys of all evicted and removed requests.
func (l *Requests) eachArchived(visit func(note common.Hash, key []byte)) (err error) {
	for _, prefix := range []byte{storekey.ClientOldRequest, storekey.ClientRemovedRequest} {
		err = errors.Join(err, l.store.Each([]byte{prefix}, func(key, _ []byte) error {
			visit(common.BytesToHash(key[9:]), key)
			return nil
		}))
	}
	return err
}

// newest returns the last request with a note that was created before until, even if it was evicted or removed. A zero
// until means no limit.
func (l *Requests) newest(text string, until time.Time) (newest KeptRequest, err error) {
	note := fastpay.NoteHash(text)
	l.notes.Lock(note)
	defer l.notes.Unlock(note)
	switch kept, ok, err := l.last(note); {
	case err != nil || ok && (until.IsZero() || kept.Made.Before(until)):
		return kept, err
	case !ok:
		return kept, fmt.Errorf("%w: %s", ErrNoInvoice, printable.Quote(text))
	}
	for _, prefix := range []byte{storekey.ClientOldRequest, storekey.ClientRemovedRequest} {
		err := l.store.Range(archiveKey(prefix, newest.Made), archiveKey(prefix, until), true, func(key, value []byte) (more bool, err error) {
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
		err := l.eachArchived(func(note common.Hash, key []byte) {
			made[note] = append(made[note], int64(binary.BigEndian.Uint64(key[1:9])))
		})
		return made, err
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

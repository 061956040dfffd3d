// Package expiry orders payment requests by their expiry, because a busy shop evicts one for every new request. Expiries are
// in Unix seconds, and 0 means never.
package expiry

import (
	"cmp"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
)

// Passed reports whether an expiry has been reached.
func Passed(at uint64, now time.Time) bool {
	return at != 0 && now.Unix() >= 0 && uint64(now.Unix()) >= at
}

// Queue holds the note hashes of requests that can expire. The zero value is empty.
type Queue struct {
	entries []entry // ascending
}

type entry struct {
	at   uint64
	note common.Hash
}

func (q *Queue) find(e entry) (index int, found bool) {
	return slices.BinarySearchFunc(q.entries, e, func(a, b entry) int { return cmp.Or(cmp.Compare(a.at, b.at), a.note.Cmp(b.note)) })
}

// Add adds a request, unless it never expires.
func (q *Queue) Add(note common.Hash, at uint64) {
	if i, found := q.find(entry{at, note}); at != 0 && !found {
		q.entries = slices.Insert(q.entries, i, entry{at, note})
	}
}

// Remove undoes Add.
func (q *Queue) Remove(note common.Hash, at uint64) {
	if i, found := q.find(entry{at, note}); found {
		q.entries = slices.Delete(q.entries, i, i+1)
	}
}

// FirstPassed returns the request that expired first, or false if none has expired.
func (q *Queue) FirstPassed(now time.Time) (note common.Hash, ok bool) {
	if len(q.entries) == 0 || !Passed(q.entries[0].at, now) {
		return note, false
	}
	return q.entries[0].note, true
}

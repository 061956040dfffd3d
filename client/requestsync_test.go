package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/disktest"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// lockedNotes is a book without payments whose lock a test can observe.
type lockedNotes struct {
	fakeNotes
	lock chan struct{}
}

func (n lockedNotes) Still(f func() error) error {
	n.lock <- struct{}{}
	defer func() { <-n.lock }()
	return f()
}

// heldRequests returns requests with the notes "old" and "removed", on a disk whose syncs the test controls.
func heldRequests(t *testing.T) (*Requests, *disktest.Disk, lockedNotes) {
	disk, book := disktest.Wrap(vfs.NewMem()), lockedNotes{lock: make(chan struct{}, 1)}
	l, err := loadRequests(newWorld(t, 1).store(disk), prometheus.NewCounter(prometheus.CounterOpts{}), nil)
	require.NoError(t, err)
	l.book = book
	for _, note := range []string{"old", "removed"} {
		require.NoError(t, l.Add(testRequest(note, 0), time.Now()))
	}
	return l, disk, book
}

// A request that waits for the disk delays neither payments nor other requests, and nobody sees it before it is durable.
func TestRequestsShareTheirSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, disk, book := heldRequests(t)
		release := disk.Hold()
		returned := make(chan string, 8)
		start := func(name string, call func()) {
			go func() {
				call()
				returned <- name
			}()
			synctest.Wait()
		}
		for _, note := range []string{"a", "b"} {
			start("Add", func() { assert.NoError(t, l.Add(testRequest(note, 0), time.Now())) })
			_, written := requestLookup{l}.ByNote(fastpay.NoteHash(note))
			assert.True(t, written, note)
		}
		start("Remove", func() {
			_, ok, err := l.Remove(fastpay.NoteHash("removed"))
			assert.NoError(t, err)
			assert.True(t, ok)
		})
		start("repeated Add", func() { assert.ErrorIs(t, l.Add(testRequest("a", 0), time.Now()), ErrNoteTaken) })
		start("ByNote", func() {
			_, ok := l.ByNote(fastpay.NoteHash("a"))
			assert.True(t, ok)
		})
		start("newest", func() {
			kept, err := l.newest("removed", time.Time{})
			assert.NoError(t, err)
			assert.True(t, kept.Removed)
		})
		start("List", func() { assert.ElementsMatch(t, []string{"old", "a", "b"}, notesOf(l)) })

		assert.Empty(t, book.lock, "the book can accept payments")
		_, ok := l.ByNote(fastpay.NoteHash("old"))
		assert.True(t, ok)
		assert.Zero(t, len(returned), "no call may return before the sync")
		release()
		synctest.Wait()
		require.Len(t, returned, 7)
		require.NoError(t, l.store.Close())
	})
}

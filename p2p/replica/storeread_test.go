package replica_test

import (
	"crypto/sha256"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

func hashedKey(i int) []byte { return fmt.Appendf(nil, "t%x", sha256.Sum256(fmt.Append(nil, i))) }

// oldStore returns a store whose lowest level holds the first n hashed keys, none of them cached. Each read of a table
// calls onRead, and fails with its error.
func oldStore(t *testing.T, n int, onRead func() error) *replica.Store {
	t.Helper()
	w, fs, values := newWorld(t), vfs.NewMem(), make(map[string][]byte)
	for i := range n {
		values[string(hashedKey(i))] = make([]byte, 1<<10)
	}
	store := w.store(fs)
	require.NoError(t, store.Put(values, false))
	require.NoError(t, store.CompactFully(t.Context()))
	require.NoError(t, store.Close())

	store = w.store(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt {
			return nil
		}
		return onRead()
	})))
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	return store
}

// A payee looks up the id of every new payment, so that must not read the disk however many orders it has.
func TestMissingKeysAreAnsweredByTheFilters(t *testing.T) {
	const stored, lookups = 8_000, 500
	var reads atomic.Int64
	store := oldStore(t, stored, func() error { reads.Add(1); return nil })
	for i := range lookups {
		value, err := store.Get(hashedKey(stored + i))
		require.NoError(t, err)
		require.Nil(t, value)
	}
	require.Less(t, reads.Load(), int64(lookups/10))
}

// A signer that took a stored vote for missing could vote twice.
func TestUnreadableKeyIsNotMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for allowed := int64(0); ; allowed++ {
			var armed atomic.Bool
			var reads atomic.Int64
			store := oldStore(t, 100, func() error {
				if armed.Load() && reads.Add(1) > allowed {
					return errorfs.ErrInjected
				}
				return nil
			})
			synctest.Wait() // Pebble reads its tables in the background after a start
			armed.Store(true)
			value, err := store.Get(hashedKey(7))
			armed.Store(false)
			if err == nil {
				require.Len(t, value, 1<<10)
				require.Positive(t, allowed)
				return
			}
			require.ErrorIs(t, err, errorfs.ErrInjected)
			require.Nil(t, value)
		}
	})
}

func TestGetMatchesTheWholeKey(t *testing.T) {
	store := oldStore(t, 3, func() error { return nil })
	deleted := hashedKey(0)
	require.NoError(t, store.Put(map[string][]byte{"ab": {1}, "ab\x00": {2}, "empty": {}, string(deleted): nil}, false))
	for key, want := range map[string][]byte{"a": nil, "ab": {1}, "ab\x00": {2}, "ab\x00\x00": nil, "empty": {}, "t": nil, string(deleted): nil} {
		value, err := store.Get([]byte(key))
		require.NoError(t, err)
		require.Equal(t, want, value, "%q", key)
	}
}

//go:build e2e

package replica_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// If any byte of the newest log changes, or the log is truncated, the store either has all synced data or reports
// damage. This holds after a killed process and after a power cut.
func TestDamagedLogIsNotTakenForATornOne(t *testing.T) {
	const votes = 200
	for name, cut := range map[string]vfs.CrashCloneCfg{
		"killed":    {UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))},
		"power cut": {},
	} {
		for _, size := range []int{40, 400} { // totals below and above one block of the log
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				var left *vfs.MemFS
				synctest.Test(t, func(t *testing.T) {
					fs := vfs.NewCrashableMem()
					store := newWorld(t).store(fs)
					for i := range votes {
						require.NoError(t, store.Put(map[string][]byte{fmt.Sprintf("x%03d", i): make([]byte, size)}, true))
					}
					if cut.RNG == nil {
						time.Sleep(2 * time.Second) // until the sync marker is on disk too
					}
					left = fs.CrashClone(cut)
					require.NoError(t, store.Close())
				})
				log, text := newest(t, left, "/peer/data", ".log")
				// try replaces the newest log with text, and returns the number of votes in the store.
				try := func(text []byte) int {
					disk := left.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
					f, err := disk.Create(log, vfs.WriteCategoryUnspecified)
					require.NoError(t, err)
					_, err = f.Write(text)
					require.NoError(t, err)
					require.NoError(t, f.Close())
					store, err := replica.OpenStore("/peer/data", disk)
					if err != nil {
						require.ErrorIs(t, err, replica.ErrStoreDamaged)
						return 0
					}
					found := 0
					require.NoError(t, store.Each([]byte("x"), func(_, _ []byte) error { found++; return nil }))
					require.NoError(t, store.Close())
					require.Equal(t, votes, found, "votes were lost in silence")
					return found
				}
				require.Equal(t, votes, try(text))
				for at := 0; at < votes*size; at += votes*size/50 + 1 {
					flipped := slices.Clone(text)
					flipped[at] ^= 0x10
					require.Zero(t, try(flipped), "byte %d", at)
					require.Zero(t, try(text[:at]), "cut off at %d", at)
				}
			})
		}
	}
}

// Even without the sync marker, damage that is followed by whole blocks is distinguished from a torn write. This holds
// from the first run on, for a new store and for one from the first release.
func TestLogRecordsItsSyncedOffset(t *testing.T) {
	first := openFormat1(t)
	for name, fs := range map[string]*vfs.MemFS{"/new": vfs.NewMem(), first.folder("dave"): first.disks["dave"]} {
		t.Run(name, func(t *testing.T) {
			store, err := replica.OpenStore(name, fs)
			require.NoError(t, err)
			for i := range 200 {
				require.NoError(t, store.Put(map[string][]byte{fmt.Sprintf("x%03d", i): make([]byte, 1_000)}, true))
			}
			require.NoError(t, store.Close())
			require.NoError(t, fs.Remove(name+"/synced"))
			log, text := newest(t, fs, name, ".log")
			f, err := fs.OpenReadWrite(log, vfs.WriteCategoryUnspecified)
			require.NoError(t, err)
			_, err = f.WriteAt([]byte{^text[50_000]}, 50_000)
			require.NoError(t, err)
			_, err = replica.OpenStore(name, fs)
			require.ErrorIs(t, err, replica.ErrStoreDamaged)
		})
	}
}

// Reading a damaged table returns ErrStoreDamaged instead of hanging.
func TestDamagedTableIsNamed(t *testing.T) {
	w, fs := newWorld(t), vfs.NewMem()
	for range 2 { // the second start flushes the first run's log to a table
		store := w.store(fs)
		require.NoError(t, store.Put(map[string][]byte{"x": make([]byte, 4_000)}, true))
		require.NoError(t, store.Close())
	}
	table, text := newest(t, fs, "/peer/data", ".sst")
	f, err := fs.OpenReadWrite(table, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte{^text[10]}, 10)
	require.NoError(t, err)
	store, err := replica.OpenStore("/peer/data", fs)
	if err == nil {
		err = store.Each([]byte("x"), func(_, _ []byte) error { return nil })
		require.ErrorIs(t, store.Close(), replica.ErrStoreFailed)
	}
	require.ErrorIs(t, err, replica.ErrStoreDamaged)
}

// newest returns the path and the content of a store's newest file with the given extension.
func newest(t *testing.T, fs vfs.FS, dir, kind string) (path string, text []byte) {
	t.Helper()
	names, err := fs.List(dir)
	require.NoError(t, err)
	names = slices.DeleteFunc(names, func(n string) bool { return !strings.HasSuffix(n, kind) })
	path = dir + "/" + slices.Max(names)
	f, err := fs.Open(path)
	require.NoError(t, err)
	text, err = io.ReadAll(f)
	require.NoError(t, err)
	return path, text
}

// A page can be lost between others if the disk loses a log or a manifest entry.
func TestLostPageIsNoticed(t *testing.T) {
	page := func(number uint64) string { return string(binary.BigEndian.AppendUint64([]byte{'l'}, number)) }
	for name, lost := range map[string][]string{
		"between others":       {page(2)},
		"the first with pages": {page(0), page(1), "z"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			fs := vfs.NewMem()
			store := w.store(fs)
			r := w.replica(func(cfg *replica.Config) { cfg.Store = store })
			for _, tx := range w.txs(5) {
				add(t, r, tx)
				require.NoError(t, r.Commit(nil))
			}
			require.NoError(t, store.Close())

			store = w.store(fs)
			changes := make(map[string][]byte)
			for _, key := range lost {
				value, err := store.Get([]byte(key))
				require.NoError(t, err)
				require.NotNil(t, value, "%q", key)
				changes[key] = nil
			}
			require.NoError(t, store.Put(changes, true))
			_, err := replica.New(replica.Config{Rules: w.rules, Limits: fastpay.DefaultBoardLimits(), Store: store})
			require.ErrorIs(t, err, replica.ErrStoreDamaged)
			require.NoError(t, store.Close())
		})
	}
}

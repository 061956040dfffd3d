//go:build e2e

package replica_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fill writes until the store fails, and returns how many values are on disk.
func fill(t *testing.T, store *replica.Store) (kept int) {
	t.Helper()
	for {
		err := store.Put(map[string][]byte{fmt.Sprintf("x%04d", kept): make([]byte, 512<<10)}, true)
		if err != nil {
			require.ErrorIs(t, err, replica.ErrStoreFailed)
			require.ErrorIs(t, err, syscall.ENOSPC)
			return kept
		}
		kept++
	}
}

// requireKept requires that a store has kept values from fill, or one more.
func requireKept(t *testing.T, store *replica.Store, kept int) {
	t.Helper()
	found := 0
	require.NoError(t, store.Each([]byte("x"), func(_, _ []byte) error { found++; return nil }))
	require.Contains(t, []int{kept, kept + 1}, found)
}

// Pebble cannot flush its log. Writers get an error, and neither Close nor a restart on the full disk hangs. Once space
// is available, no data is missing.
func TestFullDiskFailsTheStore(t *testing.T) {
	t.Parallel()
	w, disk, fs := newWorld(t), full(), vfs.NewCrashableMem()
	store := w.store(errorfs.Wrap(fs, disk))
	disk.broken.Store(true)
	kept := fill(t, store)
	<-store.Broken()
	left := fs.CrashClone(vfs.CrashCloneCfg{})
	require.ErrorIs(t, store.Close(), replica.ErrStoreFailed)

	_, err := replica.OpenStore("/peer/data", errorfs.Wrap(left.CrashClone(vfs.CrashCloneCfg{}), disk))
	require.ErrorIs(t, err, replica.ErrStoreFailed)
	require.ErrorIs(t, err, syscall.ENOSPC)

	store = w.store(left)
	requireKept(t, store, kept)
	require.NoError(t, store.Close())
}

// This repeats the previous test on a small tmpfs that only this test sees. It requires mount namespaces.
func TestFullRealDisk(t *testing.T) {
	if dir := os.Getenv("ALLEGRO_TEST_FULL_DISK"); dir != "" {
		store, err := replica.OpenStore(filepath.Join(dir, "data"), vfs.Default)
		require.NoError(t, err)
		kept := fill(t, store)
		require.ErrorIs(t, store.Close(), replica.ErrStoreFailed)
		require.NoError(t, os.Remove(filepath.Join(dir, "ballast")))
		// Close waits only briefly for a failed database, which holds its lock until it has closed or the process ends.
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			store, err = replica.OpenStore(filepath.Join(dir, "data"), vfs.Default)
			require.NoError(c, err)
		}, time.Minute, 100*time.Millisecond)
		requireKept(t, store, kept)
		require.NoError(t, store.Close())
		return
	}
	t.Parallel()
	unshare, err := exec.LookPath("unshare")
	require.NoError(t, err, "install the Debian package util-linux")
	spaces := []string{"--map-root-user", "--mount"}
	if out, err := exec.CommandContext(t.Context(), unshare, append(spaces, "true")...).CombinedOutput(); err != nil {
		t.Fatalf("this test requires mount namespaces: %v: %s", err, out)
	}
	program, err := os.Executable()
	require.NoError(t, err)
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), unshare, append(spaces, "sh", "-c",
		`mount -t tmpfs -o size=200m none "$1" && head -c 120m /dev/zero >"$1/ballast" && exec "$0" -test.run '^TestFullRealDisk$'`, program, dir)...)
	cmd.Env = append(os.Environ(), "ALLEGRO_TEST_FULL_DISK="+dir)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

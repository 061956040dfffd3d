// Package devnodetest starts Tempo's own node for tests, and skips them if the node is not installed.
package devnodetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/devnode"
)

// Found reports whether tests should run on Tempo's own node. It is also true if ALLEGRO_TEMPO is invalid, so that
// those tests fail.
func Found() bool {
	_, err := devnode.Find()
	return !errors.Is(err, devnode.ErrNotFound)
}

// Path returns the path of the program. If it is missing, the test is skipped, even in CI, because no package registry
// has it.
func Path(t testing.TB) string {
	t.Helper()
	path, err := devnode.Find()
	if errors.Is(err, devnode.ErrNotFound) {
		t.Skipf("skipped: %v", err)
	}
	require.NoError(t, err)
	return path
}

// Start starts a node and returns its URL. A cleanup function stops it, after any cleanups that the test registers
// later.
func Start(t testing.TB, blockTime time.Duration) (url string) {
	t.Helper()
	node, err := devnode.Start(context.WithoutCancel(t.Context()), devnode.Options{Path: Path(t), BlockTime: blockTime}) // Stop ends it
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, node.Stop()) })
	return node.URL()
}

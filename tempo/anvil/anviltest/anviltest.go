// Package anviltest starts anvil for tests. Those tests have the build tag e2e, and fail without anvil.
package anviltest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/anvil"
)

// Path returns the path of anvil, and fails the test if it is not installed.
func Path(t testing.TB) string {
	t.Helper()
	path, err := anvil.Find()
	require.NoError(t, err)
	return path
}

// Start starts anvil with the first account of the public mnemonic funded. A cleanup function stops it, after any
// cleanups that the test registers later.
func Start(t testing.TB, opts anvil.Options) *anvil.Process {
	t.Helper()
	opts.Path, opts.Accounts = Path(t), 1
	process, err := anvil.Start(context.WithoutCancel(t.Context()), opts) // Stop ends it
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop()) })
	return process
}

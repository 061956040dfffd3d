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

// Start starts an anvil that ends with the test, with money for the first account of the
// public mnemonic. What the test started later ends before it.
func Start(t testing.TB, opts anvil.Options) *anvil.Process {
	t.Helper()
	opts.Path, opts.Accounts = Path(t), 1
	process, err := anvil.Start(context.WithoutCancel(t.Context()), opts) // it ends by Stop
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Stop()) })
	return process
}

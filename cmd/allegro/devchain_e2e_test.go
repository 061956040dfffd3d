//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// Chain files that root creates in another user's directory belong to that user.
func TestRootLeavesAChainToTheOwnerOfItsFolder(t *testing.T) {
	const another = 65534
	if os.Geteuid() != 0 {
		t.Fatal("this test changes file owners: run it as root")
	}
	users := t.TempDir()
	require.NoError(t, os.Chown(users, another, another))
	cfg := devchain.DefaultConfig()
	cfg.Dir = filepath.Join(users, "chain")
	chain, err := localchain.New(cfg)
	require.NoError(t, err)
	require.NoError(t, chain.Close())
	for _, path := range append(devchain.Files(cfg.Dir), cfg.Dir) {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.EqualValues(t, another, info.Sys().(*syscall.Stat_t).Uid, path)
	}
}

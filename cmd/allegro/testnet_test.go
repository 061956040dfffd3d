//go:build e2e

package main

import (
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/stretchr/testify/require"
)

// testnet init prints a note if an external chain has a different block time.
func TestTestnetComparesBlockTimes(t *testing.T) {
	cfg := devchain.DefaultConfig()
	now := time.Unix(1_900_000_000, 0)
	cfg.Manual, cfg.Now = true, func() time.Time { return now }
	chain, err := devchain.New(cfg)
	require.NoError(t, err)
	for range health.BlocksOfPace {
		now = now.Add(12 * time.Second)
		_, err := chain.Mine()
		require.NoError(t, err)
	}
	server := httptest.NewServer(chain.Handler())
	t.Cleanup(func() {
		require.NoError(t, chain.Close())
		server.Close()
	})
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	for blockTime, want := range map[string]string{
		"12s": "",
		"5s":  "note: the block time is 12s, network.toml specifies 5s: recreate the testnet with the chain's --block-time\n",
	} {
		dir := filepath.Join(t.TempDir(), "net")
		out, err := exec.CommandContext(t.Context(), program, "testnet", "--dir", dir, "init", "--chain", server.URL, "--block-time", blockTime,
			"--validators", "1", "--clients", "alice", "--aggregators", "0").CombinedOutput()
		require.NoError(t, err, "%s", out)
		notes, _, made := strings.Cut(string(out), "testnet in "+dir)
		require.True(t, made, "%s", out)
		require.Equal(t, want, notes)
	}
}

package testnet_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// A network cannot combine its own blocks or validators with an external chain or network.
func TestIncompatibleOptionsAreRefused(t *testing.T) {
	t.Parallel()
	for want, edit := range map[string]func(*testnet.Config){
		"Join requires":   func(c *testnet.Config) { c.Join = testnet.NewFile(c.Lane, c.BlockTime) },
		"Manual requires": func(c *testnet.Config) { c.Manual, c.ChainURLs = true, []string{"http://127.0.0.1"} },
	} {
		cfg := testnet.DefaultConfig()
		cfg.Dir = "/net"
		edit(&cfg)
		require.ErrorContains(t, cfg.Validate(), want)
	}
}

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// The keys of a demo on an external chain are private to that run.
func TestPagesOfOtherChainsGiveNoKeys(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		for _, salt := range []string{"", "a run of its own"} {
			v := startVirtual(t, 1, func(cfg *testnet.Config) { cfg.Salt = salt })
			require.Equal(t, salt == "", len(testnet.DemoAccounts(v.Network)) > 0)
			v.close(t)
		}
	})
}

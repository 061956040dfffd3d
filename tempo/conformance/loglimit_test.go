//go:build e2e

package conformance_test

import (
	"errors"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/nodetest"
	"github.com/allegro-p2p/allegro/tempo"
)

// A block's receipts yield the same results as the node's own log filters.
func TestReceiptsReplaceRefusedLogs(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		target, err := url.Parse(c.url)
		require.NoError(t, err)
		proxy := httptest.NewServer(nodetest.LimitLogs(httputil.NewSingleHostReverseProxy(target), 0))
		defer proxy.Close()
		limited, err := tempo.Dial(t.Context(), proxy.URL, tempo.Options{})
		require.NoError(t, err)
		defer limited.Close()

		c.mine()
		c.send(c.sponsored(draft(0, payment(c.bob, dollars(10), 1)), c.alice))
		c.send(c.sponsored(draft(0, payment(c.carol, dollars(1000), 2)), c.bob)) // fails
		c.send(c.sponsored(draft(1, payment(c.carol, dollars(1), 3)), c.bob))
		block := c.mine().Number
		c.finalize(nil)

		read := func(node *tempo.Chain) []any {
			outcomes, err := node.Outcomes(t.Context(), block-1, block)
			require.NoError(t, err)
			require.Len(t, outcomes, 3)
			memos, err := node.Memos(t.Context(), tempo.PathUSD, c.bob.address, block, block)
			require.NoError(t, err)
			require.NotEmpty(t, memos)
			u := firstUpdate(t, node, block)
			require.Len(t, u.FinalOutcomes, 3)
			return []any{outcomes, memos, u.FinalOutcomes, u.Balances}
		}
		require.Equal(t, read(c.node), read(limited))
	})
}

// firstUpdate returns the first update of a follower that starts at a block.
func firstUpdate(t *testing.T, node *tempo.Chain, start uint64) (first tempo.Update) {
	t.Helper()
	f, err := tempo.NewFollower(node, tempo.FollowerConfig{Tokens: []common.Address{tempo.PathUSD}, Start: start})
	require.NoError(t, err)
	done, ended := errors.New("done"), make(chan error, 1)
	go func() { ended <- f.Run(t.Context(), func(u tempo.Update) error { first = u; return done }) }()
	require.ErrorIs(t, receive(t, "an update", ended), done)
	return first
}

//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
)

// By default anvil finalizes nothing for 64 blocks. Until then the follower reports block 0 as finalized, so that its
// callers can show that height.
func TestFinalityThatDoesNotCome(t *testing.T) {
	k := kind{name: "anvil with its own finality", fork: "T0", open: openAnvil(anvil.Options{OwnFinality: true})}
	c := k.start(t)
	hash := c.send(c.sponsored(draft(0, payment(c.bob, dollars(10), 1)), c.alice))
	head := c.mine()
	final, err := c.node.Header(t.Context(), tempo.Finalized)
	require.NoError(t, err)
	require.Zero(t, final.Number)
	require.EqualValues(t, genesisTime.Unix(), final.Time)

	f := follow(t, c.url, tempo.Finalized)
	f.reaches(head)
	require.Equal(t, final, f.last.Finalized)
	require.Empty(t, f.touched)
	require.Len(t, f.outcomes, 1)
	require.Equal(t, hash, f.outcomes[0].TxHash, "it is included, and not final")
	account, err := c.node.Account(t.Context(), f.last.Finalized, tempo.PathUSD, c.alice.address, lane)
	require.NoError(t, err)
	require.Zero(t, account.Nonce)
	require.Nil(t, account.Last)

	// A peer can be configured to treat the latest block as final.
	byLatest := follow(t, c.url, tempo.Latest)
	head = c.mine()
	f.reaches(head)
	byLatest.reaches(head)
	require.Equal(t, final, f.last.Finalized)
	require.Equal(t, head, byLatest.last.Finalized)

	for c.head().Number < 70 {
		f.reaches(c.mine())
	}
	require.EqualValues(t, 70-64, f.last.Finalized.Number)
	require.True(t, f.touched[c.bob.address])
}

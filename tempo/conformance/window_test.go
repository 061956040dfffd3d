//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// A block may include a transaction only if its timestamp is before valid_before. After that the slot stays free.
func TestValidBefore(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		limit := c.head().Time + 100
		late := draft(0, payment(c.bob, dollars(1), 1))
		late.ValidBefore = limit
		c.send(c.sponsored(late, c.alice))
		c.mineAt(limit)
		c.absent(late.Hash())
		c.mine()
		c.absent(late.Hash())
		require.Zero(t, c.nonce(c.alice.address, &lane))
		require.ErrorIs(t, c.offer(late), tempo.ErrRefused, "it has expired")

		limit = c.head().Time + 100
		last := draft(0, payment(c.bob, dollars(2), 2))
		last.ValidBefore = limit
		hash := c.send(c.sponsored(last, c.alice))
		block := c.mineAt(limit - 1)
		require.Equal(t, block.Hash, c.requireStatus(hash, types.ReceiptStatusSuccessful).BlockHash)
		c.has(c.bob, dollars(7))
	})
}

// A transaction stays pending until a block's timestamp reaches valid_after. Valid transactions overtake it.
func TestValidAfter(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		start := c.head().Time + 50
		tx := draft(0, payment(c.carol, dollars(10), 1))
		tx.ValidAfter, tx.ValidBefore = start, start+1000
		early := c.send(c.sponsored(tx, c.bob))
		other := c.send(c.sponsored(draft(0, payment(c.bob, dollars(10), 2)), c.alice))
		c.mineAt(start - 1)
		c.absent(early)
		c.requireStatus(other, types.ReceiptStatusSuccessful)
		block := c.mineAt(start)
		require.Equal(t, block.Hash, c.requireStatus(early, types.ReceiptStatusSuccessful).BlockHash)
		c.has(c.carol, dollars(10))
	})
}

// The highest nonce key selects expiring nonces: any number of such transactions may run in any order, each once.
func TestExpiringNonce(t *testing.T) {
	among(t, kindsWith(func(k kind) bool { return k.fork != "T0" }), func(t *testing.T, c *chain) {
		var sent []*tx76.Transaction
		for i := range uint64(2) {
			tx := draft(0, payment(c.bob, dollars(1), 1))
			tx.NonceKey.SetAllOne()
			tx.ValidBefore = c.head().Time + 20 + i
			c.send(c.sponsored(tx, c.alice))
			sent = append(sent, tx)
		}
		c.mine()
		for _, tx := range sent {
			c.requireStatus(tx.Hash(), types.ReceiptStatusSuccessful)
		}
		_ = c.offer(sent[0]) // a node may accept it
		c.mine()
		c.has(c.bob, dollars(7))

		late := draft(0, payment(c.bob, dollars(1), 1))
		late.NonceKey.SetAllOne()
		late.ValidBefore = c.head().Time + 1000
		c.sponsored(late, c.alice)
		if err := c.offer(late); err == nil {
			c.mine()
			c.absent(late.Hash())
		}
	})
}

// Blocks within one second share a timestamp.
func TestTimestampsMayRepeat(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		first := c.head()
		tx := draft(0, payment(c.bob, dollars(1), 1))
		tx.ValidBefore = first.Time + 10
		hash := c.send(c.sponsored(tx, c.alice))
		second := c.mineAt(first.Time)
		require.NotEqual(t, first.Hash, second.Hash)
		c.requireStatus(hash, types.ReceiptStatusSuccessful)
		var zero string
		require.Error(t, c.rpc.CallContext(t.Context(), &zero, "evm_mine", first.Time-1), "but never fall")
		require.Equal(t, second, c.head())
	})
}

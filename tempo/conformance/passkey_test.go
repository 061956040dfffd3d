//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/passkeytest"
	"github.com/allegro-p2p/allegro/tempo"
)

// The chain accepts all escape sequences in client data that peers accept. Otherwise a payer could obtain a certificate
// that never settles.
func TestEscapedClientData(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		key := passkeytest.New(t, "phone")
		c.give(tempo.PathUSD, key.Address, dollars(10))
		c.mine()
		var nonce uint64
		for _, v := range passkeytest.Vectors(t) {
			if !v.Valid {
				continue
			}
			tx := draft(nonce, transfer(c.carol, uint256.NewInt(1)))
			tx.ChainID = c.id
			tx.Signature = key.Sign(tx.SignHash(), v.Text)
			require.NoError(t, c.offer(tx), v.Name)
			c.mine()
			c.requireStatus(tx.Hash(), types.ReceiptStatusSuccessful)
			nonce++
		}
	})
}

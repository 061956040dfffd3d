//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// An account that borrows code (EIP-7702) has a key, and its exit is its own. The embedded chain has no such accounts.
func TestVaultExitOfADelegation(t *testing.T) {
	among(t, named("anvil T4"), func(t *testing.T, c *chain) {
		s := newSafe(t, c)
		s.deposit(s.alice, dollars(15))
		s.do(nil, "anvil_setCode", s.alice.address, hexutil.Bytes(types.AddressToDelegation(s.address)))
		s.mine()
		s.reverts("NotOwner", s.bob, vault.EncodeExit(tempo.PathUSD, s.alice.address), "anybody could stop Alice from paying")
	})
}

//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

// An account with an EIP-7702 delegation has a key, so only it can request its exit. The embedded chain has no such
// accounts.
func TestVaultExitOfADelegation(t *testing.T) {
	inEmptyVaults(t, named("anvil T4"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		s.do(nil, "anvil_setCode", s.alice.address, hexutil.Bytes(types.AddressToDelegation(s.address)))
		s.mine()
		s.reverts("NotOwner", s.bob, s.requestExit(s.alice).Input, "anybody could stop Alice from paying")
	})
}

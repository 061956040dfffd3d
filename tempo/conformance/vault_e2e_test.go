//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/vault"
)

// What a payment between known accounts costs, by the number that are settled together. Whoever changes the contract
// sees here what that costs.
func TestVaultGas(t *testing.T) {
	among(t, named("anvil T4"), func(t *testing.T, c *chain) {
		s := newSafe(t, c)
		s.deposit(c.alice, dollars(15))
		s.deposit(c.bob, dollars(5))
		s.settle(s.order(c.alice, c.bob, 0, dollars(1))) // the first payment makes a slot that is no longer zero
		seq := uint64(1)
		for _, want := range []struct{ payments, gas uint64 }{{1, 89_876}, {10, 24_541}, {100, 18_095}} {
			var list []order
			for range want.payments {
				list = append(list, s.order(c.alice, c.bob, seq, uint256.NewInt(1)))
				seq++
			}
			var payments []vault.Payment
			for _, o := range list {
				payments = append(payments, o.Payment)
			}
			r := s.run(s.draft(c.carol, call(s.address, vault.EncodeSettle(s.inContract(s.committee), payments, s.votes(list, 0, 1, 2), nil))), c.carol)
			t.Logf("each of %d payments takes %d gas", want.payments, r.GasUsed/want.payments)
			require.InEpsilon(t, want.gas, r.GasUsed/want.payments, 0.01, "gas of each of %d payments", want.payments)
		}
		require.Equal(t, seq, s.inside(c.alice).Next)
	})
}

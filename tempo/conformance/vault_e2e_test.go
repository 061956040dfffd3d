//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/vault"
)

// TestVaultGas measures the gas of a payment between existing accounts, by batch size. It shows the cost of any change
// to the contract.
func TestVaultGas(t *testing.T) {
	inEmptyVaults(t, named("anvil T4"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		s.deposit(s.bob, dollars(5))
		s.settle(s.order(s.alice, s.bob, 0, dollars(1))) // the first payment initializes a storage slot
		seq := uint64(1)
		for _, want := range map[vault.Version][]struct{ payments, gas uint64 }{
			vault.V1: {{1, 89_876}, {10, 24_541}, {100, 18_095}},
			vault.V2: {{1, 91_847}, {10, 26_001}, {100, 19_533}},
		}[s.version] {
			var list []order
			for range want.payments {
				list = append(list, s.order(s.alice, s.bob, seq, uint256.NewInt(1)))
				seq++
			}
			var payments []vault.Payment
			for _, o := range list {
				payments = append(payments, o.Payment)
			}
			r := s.run(s.draft(s.carol, call(s.address, s.version.EncodeSettle(s.inContract(s.committee), payments, s.votes(list, 0, 1, 2), nil))), s.carol)
			t.Logf("each of %d payments takes %d gas", want.payments, r.GasUsed/want.payments)
			require.InEpsilon(t, want.gas, r.GasUsed/want.payments, 0.01, "gas of each of %d payments", want.payments)
		}
		require.Equal(t, seq, s.inside(s.alice).Next)
	})
}

//go:build e2e

package conformance_test

import (
	"math/rand/v2"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// vaultModel holds the expected state of a vault, in dollars, by person.
type vaultModel struct {
	inside, outside [3]uint64
	next, exit      [3]uint64
}

// settle applies a payment by the contract's rules.
func (m *vaultModel) settle(o *randomPayment, now uint64) vault.Result {
	switch {
	case o.seq != m.next[o.from]:
		return vault.Turn
	case now >= o.expiry:
		return vault.Expired
	case m.inside[o.from] < o.amount+o.fee:
		return vault.Funds
	}
	m.inside[o.from] -= o.amount + o.fee
	m.outside[2] += o.fee // Carol settles
	m.next[o.from]++
	if o.payout {
		m.outside[o.to] += o.amount
	} else {
		m.inside[o.to] += o.amount
	}
	return vault.Settled
}

// randomPayment is a random payment, which may be invalid.
type randomPayment struct {
	from, to         int
	seq, amount, fee uint64
	expiry           uint64
	payout           bool
}

// In random histories the contract behaves like the model, and never owes more than it holds.
func TestVaultHistories(t *testing.T) {
	const steps = 150
	inEmptyVaults(t, named("devchain of today"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		people := []person{s.alice, s.bob, s.carol}
		for _, who := range people {
			s.give(tempo.PathUSD, who.address, dollars(30))
		}
		s.mine()
		chance := rand.New(rand.NewPCG(1, 2))
		m := vaultModel{outside: [3]uint64{30, 30, 30}}
		settled := make(map[vault.Result]int)
		for range steps {
			who := chance.IntN(3)
			switch chance.IntN(8) {
			case 0:
				amount := 1 + chance.Uint64N(10)
				ok := s.calls(people[who], call(tempo.PathUSD, tempo.EncodeApprove(s.address, dollars(amount))),
					call(s.address, vault.EncodeDeposit(tempo.PathUSD, dollars(amount).ToBig())))
				require.Equal(t, amount <= m.outside[who], ok)
				if ok {
					m.outside[who] -= amount
					m.inside[who] += amount
				}
			case 1:
				exit := s.completeExit(people[who])
				if m.exit[who] == 0 {
					exit = s.requestExit(people[who])
				}
				ok := s.calls(people[who], exit)
				now := s.head().Time
				require.Equal(t, m.exit[who] == 0 || now >= m.exit[who], ok)
				switch {
				case m.exit[who] == 0:
					m.exit[who] = now + exitDelay
				case ok:
					m.outside[who] += m.inside[who]
					m.inside[who], m.exit[who] = 0, 0
				}
			case 2:
				s.mineAt(s.head().Time + 1 + chance.Uint64N(exitDelay))
			default:
				list, orders := make([]order, 1+chance.IntN(4)), []randomPayment{}
				expected := m
				for i := range list {
					o := randomPayment{
						from: chance.IntN(3), to: chance.IntN(3), amount: 1 + chance.Uint64N(8), expiry: s.head().Time + chance.Uint64N(20), payout: chance.IntN(4) == 0,
					}
					o.seq = expected.next[o.from] + chance.Uint64N(8)/7
					if s.version == vault.V2 {
						o.fee = chance.Uint64N(3)
					}
					expected.settle(&o, s.head().Time)
					orders = append(orders, o)
					list[i] = s.order(people[o.from], people[o.to], o.seq, dollars(o.amount), func(e *fastpay.Envelope) {
						e.ValidBefore, e.Payout, e.Note, e.Fee = o.expiry, o.payout, common.Hash{byte(i)}, *dollars(o.fee)
					})
				}
				s.settle(list...) // its results are simulated on the previous block
				for i := range orders {
					settled[m.settle(&orders[i], s.head().Time)]++
				}
			}
			var sum uint256.Int
			for i, p := range people {
				a := s.inside(p)
				require.Equal(t, dollars(m.inside[i]).Dec(), a.Balance.String())
				require.Equal(t, []uint64{m.next[i], m.exit[i]}, []uint64{a.Next, a.Exit})
				s.has(p, dollars(m.outside[i]))
				sum.Add(&sum, dollars(m.inside[i]))
			}
			s.has(person{address: s.address}, &sum)
		}
		for _, r := range []vault.Result{vault.Settled, vault.Turn, vault.Expired, vault.Funds} {
			require.Greater(t, settled[r], 5, "%s: %v", r, settled)
		}
	})
}

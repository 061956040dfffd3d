package settle

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// credit returns a payer's first payment, which goes to another payer.
func (s *fixture) credit(from, to int) *fastpay.Tx {
	env := s.tx(from, 0, "").Envelope()
	env.Recipient = s.tx(to, 0, "").Sender()
	tx, err := s.cfg.Rules.SignTx(env, s.key("payer", from))
	require.NoError(s.t, err)
	return tx
}

// The fixture's clock stands still, so no timer causes these submissions.
func TestEvictedParentDelaysAPaymentOnlyForOneRead(t *testing.T) {
	for name, fetched := range map[string]bool{"unknown parent": false, "parent fetched again": true} {
		t.Run(name, func(t *testing.T) {
			s := newSettling(t)
			s.cfg.InOrder = false
			parent := s.credit(0, 1)
			child := s.tx(1, 0, "", parent.ID())
			if s.certify(child); fetched {
				s.certify(parent)
			}
			s.settle(t.Context(), s.follow())
			require.Equal(t, fastpay.StageCertified, s.stage(child))

			require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
				b.NoteNonce(parent.Lane(), 1, at(1))
				b.NoteOutcome(outcomeOf(s.committee, parent, 1))
				b.NoteNonce(child.Lane(), 0, at(1))
				b.NoteHolding(child.Lane(), tx76.Holding{Balance: *uint256.NewInt(5)}, at(1))
			}))
			s.settle(t.Context(), s.follow())
			require.Equal(t, fastpay.StageQueuedOnchain, s.stage(child))
		})
	}
}

// A payment cites nothing itself. Its predecessor is executed, and cites a parent that was evicted and then received again.
func TestPredecessorsParentDelaysAPaymentOnlyForOneRead(t *testing.T) {
	s := newSettling(t)
	s.cfg.InOrder = false
	parent := s.credit(0, 1)
	first := s.tx(1, 0, "", parent.ID())
	second := s.next(1, first)
	s.certify(parent, first, second)
	require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		b.NoteNonce(first.Lane(), 1, at(1))
		b.NoteOutcome(outcomeOf(s.committee, first, 1))
	}))
	s.settle(t.Context(), s.follow())
	require.Equal(t, fastpay.StageCertified, s.stage(second))

	require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		b.NoteNonce(parent.Lane(), 1, at(1))
		b.NoteOutcome(outcomeOf(s.committee, parent, 1))
	}))
	s.settle(t.Context(), s.follow())
	require.Equal(t, fastpay.StageQueuedOnchain, s.stage(second))
}

func TestPaymentThatIsExecutedDuringItsReadIsNotResumed(t *testing.T) {
	s := newSettling(t)
	child := s.tx(1, 0, "", s.tx(0, 0, "").ID())
	s.certify(child)
	s.settle(t.Context(), s.follow())
	require.Contains(t, s.awaited, child.ID())

	require.NoError(t, s.cfg.Replica.Update(func(b *fastpay.Board) {
		b.NoteNonce(child.Lane(), 1, at(1))
		b.NoteHolding(child.Lane(), tx76.Holding{Nonce: 1}, at(1))
		b.NoteOutcome(outcomeOf(s.committee, child, 1))
	}))
	require.Empty(t, s.follow())
	require.Empty(t, s.open)
	require.Empty(t, s.awaited)
}

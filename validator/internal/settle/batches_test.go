package settle

import (
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/stretchr/testify/require"
)

func TestTipRises(t *testing.T) {
	for name, c := range map[string]struct {
		missed, left uint64 // turns
		want         int
	}{
		"a new payment":                {0, 360, 0},
		"left out for a turn":          {1, 360, 1},
		"left out for long":            {100, 260, tempo.MaxRaise},
		"three turns until it expires": {0, 3, tempo.MaxRaise - 3},
		"the last turn":                {0, 0, tempo.MaxRaise},
		"the higher of both reasons":   {7, 3, 7},
	} {
		require.Equal(t, c.want, tipRaise(c.missed, c.left), name)
	}
}

// Other calls leave room only for the smallest batches, so every block executes some payments, but not this one.
func TestTipRisesWhileSmallerBatchesGetIn(t *testing.T) {
	for name, c := range map[string]struct {
		first unsettled
		want  int64
	}{
		"a new payment":                    {unsettled{}, 1},
		"a payment that has missed a turn": {unsettled{turns: 1}, 3},
		"a payment that the vault skips":   {unsettled{turns: 9, backoff: maxBackoff}, 1},
	} {
		l := &vaultBatcher{Settler: newSettling(t).Settler}
		l.head, l.headSeen, c.first.deadline = at(10), l.cfg.Now(), 5_000
		l.lastBlock = l.mark()
		l.raise.Store(2)
		l.reprice(t.Context(), &c.first)
		require.Equal(t, c.want, l.raise.Load(), name)
	}
}

// A batch expires behind the network's own payments. Only the batches that need its nonces or its money are replaced with it.
func TestExpiredBatchEndsOnlyItsDependents(t *testing.T) {
	s := newSettling(t)
	l := &vaultBatcher{Settler: s.Settler, maxGas: vaultlist.DefaultMaxGas}
	l.head.Time, l.load.included = 100, vaultlist.BlockGas
	send := func(expires uint64, payer, payee int) *batch {
		env := s.tx(payer, uint64(len(l.pending)), "").Envelope()
		env.Recipient = s.tx(payee, 0, "").Sender()
		tx, err := s.cfg.Rules.SignTx(env, s.key("payer", payer))
		require.NoError(t, err)
		u := l.add(newPayment{tx, 5_000})
		u.sent = l.mark()
		b := &batch{gas: vaultlist.DefaultMaxGas, expires: expires, since: l.mark(), payments: []*unsettled{u}}
		l.pending = append(l.pending, b)
		return b
	}
	expired := send(100, 1, 2)
	unrelated := send(101, 3, 4)
	successor := send(101, 1, 5)
	funded := send(101, 2, 6)
	fundedInTurn := send(101, 6, 7)
	samePayee := send(101, 8, 2)

	s.now, l.head.Number = s.now.Add(l.turnLength()), l.head.Number+2 // a turn has passed
	l.headSeen = s.now
	l.review(t.Context())
	require.Equal(t, []*batch{unrelated, samePayee}, l.pending)
	var want []*unsettled
	for _, b := range []*batch{expired, successor, funded, fundedInTurn} {
		want = append(want, b.payments...)
	}
	require.Equal(t, want, slices.Collect(l.ready()))
	require.EqualValues(t, vaultlist.DefaultMaxGas, l.maxGas, "the blocks had room for whole batches")
	require.Equal(t, expired.gas, l.missed, "the tip may still have to rise")
}

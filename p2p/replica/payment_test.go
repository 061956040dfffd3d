package replica_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// Among payments sent together, the first of a lane carries an earlier QC once half of fastpay.MaxDepth payments await
// their quorum.
func TestPaymentsFarAheadBringProof(t *testing.T) {
	w := newWorld(t)
	r := w.replica(nil)
	const certified = 2
	lane := make([]*fastpay.Tx, certified+fastpay.MaxDepth/2+3)
	key := w.payer(0)
	env := w.tx(0, 0, "").Envelope()
	for i := range lane {
		var err error
		lane[i], err = w.rules.SignTx(env, key)
		require.NoError(t, err)
		env.Seq, env.Prev = env.Seq+1, lane[i].ID()
	}
	other := w.tx(1, 0, "")
	require.NoError(t, r.Update(func(b *fastpay.Board) {
		for i, tx := range append(lane, other) {
			if i < certified {
				require.NoError(t, b.AddQC(w.qc(tx)))
			} else {
				require.NoError(t, b.AddTx(tx))
			}
		}
	}))
	inFlight := certified + fastpay.MaxDepth/2 - 1
	for _, p := range r.Payments(append([]*fastpay.Tx{other}, lane[inFlight])) {
		require.Empty(t, p.Parents)
	}
	out := r.Payments(lane[inFlight+1:])
	require.Len(t, out[0].Parents, 1)
	require.Equal(t, lane[certified-1].ID(), out[0].Parents[0].Tx().ID())
	for _, p := range out[1:] {
		require.Empty(t, p.Parents)
	}
}

package orders_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/stretchr/testify/require"
)

func TestPaidInFullIsSetOnTheOrderThatPaysTheRest(t *testing.T) {
	for _, wanted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			w.cfg.PaidInFull = wanted
			w.request("INV-1", 10, 0)
			s := w.start(r)
			inEuro := w.envelope(5, 10, "INV-1")
			inEuro.Asset = euro
			part, rest, instead := w.tx(1, 4, "INV-1"), w.tx(2, 6, "INV-1"), w.tx(3, 5, "INV-1")
			for _, tx := range []*fastpay.Tx{w.sign(5, inEuro), w.tx(6, 10, ""), part, rest} {
				s.certify(tx)
			}
			s.crash()
			s = w.start(r)
			s.block(0, w.fails(part, 1), w.settles(rest, 1))
			s.certify(instead)
			s.certify(w.tx(4, 10, "INV-1"))
			want := []string{}
			if wanted {
				want = []string{message(rest, orders.KindPaidInFull), message(instead, orders.KindPaidInFull)}
			}
			require.Equal(t, want, slices.DeleteFunc(r.list(), func(id string) bool { return !strings.HasSuffix(id, "paid_in_full") }))
			s.close()
		})
	}
}

func TestAReorganisationPaysInFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.PaidInFull = true
		w.request("INV-1", 10, 0)
		s := w.start(r)
		s.block(0)
		tx := w.tx(1, 5, "INV-1")
		s.certify(tx)
		s.block(1, w.fails(tx, 2))
		s.certify(w.tx(2, 5, "INV-1"))
		other := fastpay.Block{Number: 2, Hash: [32]byte{9}, Time: genesis + 2}
		s.advance(fastpay.ChainView{Latest: other, Finalized: s.at(1), Reverted: 2, Outcomes: []tx76.Outcome{w.settles(tx, 2)}})
		s.block(0)
		require.Equal(t, []string{message(tx, orders.KindPaidInFull), message(tx, orders.KindFinal)}, r.list()[3:])
		s.close()
	})
}

package orders_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// transferOf returns a payment's transfer on the chain.
func transferOf(tx *fastpay.Tx) orders.Received {
	env := tx.Envelope()
	return orders.Received{
		Transfer: orders.Transfer{TxHash: common.Hash{1}, Block: 1, Memo: tx.ID()},
		Payer:    env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: &env.Amount, Time: genesis, Seq: &env.Seq,
	}
}

func (s *shop) receive(r orders.Received) {
	require.NoError(s.w.t, s.book.Receive([]orders.Received{r}, nil))
	synctest.Wait()
}

// finalOrders returns the orders that are final an hour later.
func (s *shop) finalOrders() (ids []fastpay.ID) {
	time.Sleep(time.Hour)
	s.block(0)
	list, err := s.book.List(orders.Final, 100)
	require.NoError(s.w.t, err)
	for _, o := range list {
		ids = append(ids, o.ID)
	}
	return ids
}

func TestAPaymentAndItsTransferAreOneOrder(t *testing.T) {
	// Steps: p, the payment arrives and settles; f, it arrives but another transaction uses its slot; t, the transfer
	// is read; w, an hour passes; c, the shop crashes.
	for steps, byTransfer := range map[string]bool{"pt": false, "tp": false, "tctp": false, "pctt": false, "twp": true, "tcwcptc": true, "ttwtp": true, "ft": true, "tf": true} {
		t.Run(steps, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.cfg.PaidInFull = true
				w.request("A", 10, 0)
				tx := w.tx(1, 10, "A")
				r, s := transferOf(tx), w.start(nil)
				defer func() { s.close() }()
				for _, step := range steps {
					switch step {
					case 'p':
						s.certify(tx)
						s.block(0, w.settles(tx, w.height+1))
					case 'f':
						s.certify(tx)
						s.block(0, w.foreign(tx, w.height+1))
					case 't':
						s.receive(r)
					case 'w':
						require.Equal(t, []fastpay.ID{r.ID()}, s.finalOrders())
					case 'c':
						s.crash()
						s = w.start(nil)
					}
				}
				want := tx.ID()
				if byTransfer {
					want = r.ID()
				}
				require.Equal(t, []fastpay.ID{want}, s.finalOrders())
				paid, err := s.book.Paid(fastpay.NoteHash("A"), asset)
				require.NoError(t, err)
				require.EqualValues(t, 10, paid.Uint64())
				o, _, err := s.book.Show(want)
				require.NoError(t, err)
				require.Len(t, o.Messages, 3, "accepted, paid in full and final")
			})
		})
	}
}

func TestTransferWithTheIDOfAnotherPaymentIsASeparateOrder(t *testing.T) {
	for name, change := range map[string]func(*orders.Received){
		"another payer":  func(r *orders.Received) { r.Payer = common.Address{9} },
		"another amount": func(r *orders.Received) { r.Amount = uint256.NewInt(1) },
		"another slot":   func(r *orders.Received) { *r.Seq++ },
		"no lane":        func(r *orders.Received) { r.Seq = nil },
	} {
		for _, first := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				tx := w.tx(1, 10, "")
				r, s := transferOf(tx), w.start(nil)
				defer s.close()
				change(&r)
				if first {
					s.receive(r)
					require.Len(t, s.finalOrders(), 1, name)
				}
				s.certify(tx)
				s.block(0, w.settles(tx, w.height+1))
				s.receive(r)
				require.ElementsMatch(t, []fastpay.ID{tx.ID(), r.ID()}, s.finalOrders(), name)
			})
		}
	}
}

func TestReceiverThatRequiresAQCStillReceivesPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, till := newWorld(t), newReceiver()
		till.setRefuse(func(_ fastpay.ID, m orders.Message) error {
			if bytes.Contains(m.Body, []byte(`"qc":null`)) {
				return errDown
			}
			return nil
		})
		s := w.start(till)
		const payers = 20
		for payer := range payers {
			r := transferOf(w.tx(payer, 10, ""))
			r.Seq, r.Memo, r.LogIndex = nil, request.Memo("A"), uint64(payer)
			s.receive(r)
		}
		s.crash()
		s = w.start(till)
		defer s.close()
		tx := w.tx(1, 10, "")
		s.certify(tx)
		require.Equal(t, []string{message(tx, orders.KindAccepted)}, till.list())
		till.setRefuse(nil)
		time.Sleep(time.Hour)
		require.Len(t, till.list(), 1+2*payers)
	})
}

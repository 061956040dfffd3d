package window

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// wallet is a Window over the Board of a payer, in a network with one validator.
type wallet struct {
	*Window
	t         *testing.T
	committee *fastpay.Committee
	payer     *ecdsa.PrivateKey
	validator ed25519.PrivateKey

	mu    sync.Mutex // guards the fields below
	board *fastpay.Board
	made  uint64
}

func newWallet(t *testing.T) *wallet {
	w := &wallet{t: t, validator: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), payer: crypto.ToECDSAUnsafe(common.Hash{31: 1}.Bytes())}
	var err error
	w.committee, err = fastpay.NewCommittee(1, 1, 0, 100_000, fastpay.PaymentLane, []fastpay.Member{{Key: [32]byte(w.validator[32:]), Weight: 1}})
	require.NoError(t, err)
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{w.committee}, Assets: []fastpay.Asset{{Address: asset, MinAmount: one}},
		MaxFees: []uint256.Int{one}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	w.board = fastpay.NewBoard(rules, fastpay.DefaultBoardLimits())
	w.Window = New(w, prometheus.NewCounter(prometheus.CounterOpts{Name: "waited"}))
	return w
}

var (
	asset = common.HexToAddress("0x20c0000000000000000000000000000000000001")
	one   = *uint256.NewInt(1)
)

func (w *wallet) Read(f func(*fastpay.Board)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f(w.board)
}

// pay waits for a place and fills it. The payments are not linked, so a QC certifies only one.
func (w *wallet) pay() (tx *fastpay.Tx) {
	place, err := w.Enter(w.t.Context())
	require.NoError(w.t, err)
	w.Read(func(b *fastpay.Board) {
		w.made++
		tx, err = b.Rules().SignTx(fastpay.Envelope{
			ChainID: 1, CommitteeID: w.committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(w.payer.PublicKey), Seq: w.made,
			Prev: common.Hash{1}, Recipient: common.Address{1}, Amount: one, MaxFee: one, ValidBefore: 600,
		}, w.payer)
		require.NoError(w.t, err)
		require.NoError(w.t, b.AddTx(tx))
	})
	place.Fill(tx)
	return tx
}

// burst makes payments, and returns them with the time that this took.
func (w *wallet) burst(n int) (txs []*fastpay.Tx, took time.Duration) {
	start := time.Now()
	for range n {
		txs = append(txs, w.pay())
	}
	return txs, time.Since(start)
}

func (w *wallet) certify(txs ...*fastpay.Tx) {
	var ids []fastpay.ID
	for _, tx := range txs {
		ids = append(ids, tx.ID())
	}
	votes, err := fastpay.SignBatch(w.committee, 0, ids, w.validator)
	if assert.NoError(w.t, err) {
		w.Read(func(b *fastpay.Board) { assert.NoError(w.t, b.AddBatch(votes)) })
	}
}

// room returns the number of payments that the window admits at once. It leaves the window full.
func (w *wallet) room() (n int) {
	ctx, cancel := context.WithTimeout(w.t.Context(), checkInterval/2)
	defer cancel()
	for ; n < 10*minSize; n++ {
		if _, err := w.Enter(ctx); err != nil {
			require.ErrorIs(w.t, err, context.DeadlineExceeded)
			break
		}
	}
	return n
}

func TestWindowFreesPlaces(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(w *wallet, tx *fastpay.Tx)
		room int
	}{
		"no response": {func(*wallet, *fastpay.Tx) {}, 0},
		"a QC":        {func(w *wallet, tx *fastpay.Tx) { w.certify(tx) }, 2},
		"a refusal": {func(w *wallet, tx *fastpay.Tx) {
			w.board.NoteReject(tx.ID(), 0, *fastpay.RejectOf(fastpay.TemporaryUnavailable))
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWallet(t)
				txs, took := w.burst(minSize)
				require.Zero(t, took)
				c.end(w, txs[minSize/2]) // the older payments must not hold it up
				require.Equal(t, c.room, w.room())
			})
		})
	}
}

func TestFailedOrdersTakeNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newWallet(t), time.Now()
		for range 3 * minSize {
			place, err := w.Enter(t.Context())
			require.NoError(t, err)
			place.Fill(nil)
		}
		require.Zero(t, time.Since(start))
		require.Equal(t, minSize, w.room())
	})
}

// The validator certifies one payment after another at a fixed rate, and its votes arrive after a round trip.
func TestWindowKeepsTheValidatorBusyAndItsQueueShort(t *testing.T) {
	const payments, each = 1_500, 2 * time.Millisecond
	for _, roundTrip := range []time.Duration{time.Millisecond, 200 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newWallet(t), time.Now()
			var votes sync.WaitGroup
			var longest time.Duration
			free := start // when the validator has finished its queue
			for range payments {
				tx := w.pay()
				free = time.Now().Add(max(time.Until(free), 0) + each)
				wait := time.Until(free) + roundTrip
				longest = max(longest, wait)
				votes.Add(1)
				time.AfterFunc(wait, func() {
					defer votes.Done()
					w.certify(tx)
				})
			}
			votes.Wait()
			require.Less(t, longest, roundTrip+roundTrip/4+queueDelay+2*minSize*each)
			require.Less(t, free.Sub(start), payments*each+3*(roundTrip+checkInterval), "only the first round trips leave it idle")
		})
	}
}

func TestWindowOpensDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWallet(t)
		txs, took := w.burst(10 * minSize)
		require.Equal(t, maxFlight, took)

		w.certify(txs[minSize])
		require.Equal(t, 2, w.room(), "the first QC ends the outage")
	})
}

func TestStuckPaymentsDoNotOpenTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWallet(t)
		txs, _ := w.burst(minSize)
		time.Sleep(maxFlight)
		w.certify(txs[0])
		require.Equal(t, minSize, w.room())
	})
}

func TestFullLaneWaitsWhileItAdvances(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lane FullLane
		waited := func(ctx context.Context, newest fastpay.ID) time.Duration {
			began := time.Now()
			for lane.Pause(ctx, newest) {
				require.LessOrEqual(t, time.Since(began), 2*maxFlight)
			}
			return time.Since(began)
		}
		require.Equal(t, maxFlight, waited(t.Context(), fastpay.ID{1}))
		require.Zero(t, waited(t.Context(), fastpay.ID{1}), "the outage is known")
		require.Equal(t, maxFlight, waited(t.Context(), fastpay.ID{2}), "the lane has advanced")
		soon, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Equal(t, time.Second, waited(soon, fastpay.ID{3}))
	})
}

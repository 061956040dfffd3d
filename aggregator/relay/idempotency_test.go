//go:build e2e

package relay

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// withKeys runs a test with a relay that has an archive for idempotency keys.
func withKeys(t *testing.T, run func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		store, err := replica.OpenStore("/data", vfs.NewMem())
		require.NoError(t, err)
		defer func() { require.NoError(t, store.Close()) }()
		w.cfg.Archive, err = archive.Open(archive.Config{
			Rules: w.cfg.Rules, Store: store, Source: w.cfg.Replica, Limits: fastpay.DefaultBoardLimits(), Retention: archive.DefaultRetention(), Now: time.Now,
		})
		require.NoError(t, err)
		w.cfg.Lanes = w
		run(t, w)
	})
}

// once plans a payment to bob with a key.
func (w *world) once(key string, i byte, amount uint64) (Planned, error) {
	_, from := account(i)
	return w.PlanOnce(w.t.Context(), key, from, planner.Order{To: bob, Asset: asset, Amount: *uint256.NewInt(amount), Parents: planner.Parents{Auto: true}})
}

// planned is like once, but requires success.
func (w *world) planned(key string, i byte, amount uint64) Planned {
	w.t.Helper()
	p, err := w.once(key, i, amount)
	require.NoError(w.t, err)
	return p
}

// A repeated key returns the earlier plan, submitted or not. Keys are separate for each payer.
func TestKeyIdentifiesOnePayment(t *testing.T) {
	withKeys(t, func(t *testing.T, w *world) {
		first := w.planned("INV-7", 1, 60)
		require.NotNil(t, first.Funds)
		begun := time.Now()
		again := w.planned("INV-7", 1, 60)
		require.Zero(t, time.Since(begun))
		require.Equal(t, Planned{Envelope: first.Envelope}, again)
		_, err := w.once("INV-7", 1, 61)
		require.ErrorIs(t, err, ErrOtherOrder)
		require.ErrorContains(t, err, first.Envelope.ID().Hex())
		require.NotEqual(t, first.Envelope.Sender, w.planned("INV-7", 2, 61).Envelope.Sender, "another payer has keys of its own")

		w.submitTo(w.sign(1, first.Envelope))
		require.Equal(t, Planned{Envelope: first.Envelope, Submitted: true}, w.planned("INV-7", 1, 60))
		_, err = w.once("INV-7", 1, 61)
		require.ErrorIs(t, err, ErrOtherOrder)
		require.Equal(t, first.Envelope.Seq+1, w.planned("INV-8", 1, 10).Envelope.Seq)
	})
}

// Two keys get different payments, even for identical orders in the same second.
func TestTwoKeysAreTwoPayments(t *testing.T) {
	withKeys(t, func(t *testing.T, w *world) {
		frozen := time.Now()
		w.planner = planner.New(planner.Config{Rules: w.cfg.Rules, Replica: w.cfg.Replica, Chain: w, Now: func() time.Time { return frozen }})
		w.block(1, 1_000)
		first, second := w.planned("one coffee", 1, 3).Envelope, w.planned("another coffee", 1, 3).Envelope
		require.Equal(t, first.Seq, second.Seq, "none was signed yet")
		require.Equal(t, first.ValidBefore-1, second.ValidBefore, "they would be one payment")
		w.submitTo(w.sign(1, first))
		_, err := w.Relay.Submit(t.Context(), w.sign(1, second))
		require.ErrorIs(t, err, fastpay.NonceSeqTooLow)
		next := w.planned("another coffee", 1, 3)
		require.False(t, next.Submitted)
		require.Equal(t, first.Seq+1, next.Envelope.Seq)
	})
}

// Concurrent calls with one key get the same payment.
func TestTheSameKeyAtTheSameTime(t *testing.T) {
	withKeys(t, func(t *testing.T, w *world) {
		got := make(chan Planned)
		for range 2 {
			go func() {
				p, err := w.once("INV-7", 1, 60)
				if err != nil {
					t.Error(err)
				}
				got <- p
			}()
		}
		require.Equal(t, (<-got).Envelope, (<-got).Envelope)
	})
}

// A payment that was not signed in time, or can no longer execute, is planned again. Its key is then free for another
// order too.
func TestFailedPaymentIsPlannedAgain(t *testing.T) {
	for name, end := range map[string]func(w *world, env fastpay.Envelope){
		"never signed":              func(w *world, env fastpay.Envelope) { w.block(2, env.ValidBefore) },
		"no time to settle is left": func(w *world, env fastpay.Envelope) { w.block(2, env.ValidBefore-60) },
		"signed, without a quorum": func(w *world, env fastpay.Envelope) {
			require.NoError(w.t, w.cfg.Replica.AddPayment(fastpay.Payment{Tx: w.sign(1, env)}))
			again := w.planned("INV-7", 1, 60)
			require.True(w.t, again.Submitted)
			w.block(2, env.ValidBefore)
			require.NoError(w.t, w.cfg.Replica.Update(func(b *fastpay.Board) { b.NoteNonce(env.Lane(), 0, b.Finalized()) }))
		},
		"another payment has its slot": func(w *world, env fastpay.Envelope) {
			env.Amount = *uint256.NewInt(1)
			w.submitTo(w.sign(1, env))
		},
		"the chain has another payment in its slot": func(w *world, env fastpay.Envelope) {
			env.Amount = *uint256.NewInt(1)
			w.execute(env)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withKeys(t, func(t *testing.T, w *world) {
				first := w.planned("INV-7", 1, 60).Envelope
				end(w, first)
				next := w.planned("INV-7", 1, 50)
				require.False(t, next.Submitted)
				require.NotNil(t, next.Funds)
				require.NotEqual(t, first.ID(), next.Envelope.ID())
				require.Equal(t, Planned{Envelope: next.Envelope}, w.planned("INV-7", 1, 50))
			})
		})
	}
}

// execute finalizes a payment of account 1 that this aggregator has not received.
func (w *world) execute(env fastpay.Envelope) {
	nonceKey := env.Lane().NonceKey(w.committee)
	w.used = &tx76.Outcome{
		Sender: env.Sender, NonceKey: nonceKey, Nonce: env.Seq, TxHash: common.Hash{7}, BlockNumber: 2, BlockHash: common.Hash{2}, BlockTime: 1_005, Success: true, Plain: 1,
		Transfers: []tx76.MemoTransfer{{Token: asset, From: env.Sender, To: env.Recipient, Amount: env.Amount, Memo: env.ID()}},
	}
	w.Pin(fastpay.Block{Number: 2, Hash: common.Hash{2}, Time: 1_005}, []common.Address{env.Sender}, false, time.Now())
}

// A payment that was submitted elsewhere and missed by this aggregator is not planned again.
func TestExecutedPaymentIsNotPaidAgain(t *testing.T) {
	withKeys(t, func(t *testing.T, w *world) {
		env := w.planned("INV-7", 1, 60).Envelope
		w.execute(env)
		_, err := w.once("INV-7", 1, 60)
		require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
		require.ErrorContains(t, err, "the key belongs to payment "+env.ID().Hex())
		tx := w.sign(1, env)
		var votes []*fastpay.Certificate
		for signer := range 3 {
			votes = append(votes, w.vote(signer, tx).Certificate)
		}
		w.elsewhere = []*fastpay.QC{fastpay.NewQC(w.committee, tx, votes)}
		require.Equal(t, Planned{Envelope: env, Submitted: true}, w.planned("INV-7", 1, 60))
	})
}

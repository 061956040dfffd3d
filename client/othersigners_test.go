package client

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// signedElsewhere returns consecutive payments that another copy of the wallet signs at a chain time.
func signedElsewhere(t *testing.T, w *world, at uint64, amounts ...uint64) (txs []*fastpay.Tx) {
	other := startOn(t, w, vfs.NewMem())
	w.showBlock(other, 2, at)
	for _, amount := range amounts {
		id, err := other.Pay(t.Context(), w.order(amount))
		require.NoError(t, err)
		txs = append(txs, paid(t, other, id))
	}
	return txs
}

// report gives a wallet a payment with some votes.
func (w *world) report(c *Client, tx *fastpay.Tx, votes int) {
	require.NoError(w.t, c.replica.Update(func(b *fastpay.Board) {
		require.NoError(w.t, b.AddTx(tx))
		for signer := range votes {
			require.NoError(w.t, b.AddCertificate(w.vote(signer, tx.ID(), 1)))
		}
	}))
}

func requireFollows(t *testing.T, w *world, c *Client, prev *fastpay.Tx) {
	t.Helper()
	id, err := c.Pay(t.Context(), w.order(4))
	require.NoError(t, err)
	require.Equal(t, prev.ID(), paid(t, c, id).Envelope().Prev)
}

func TestRestoredWalletFollowsItsPendingPayments(t *testing.T) {
	w := newWorld(t, 4)
	lost := signedElsewhere(t, w, 1_000, 1, 2, 3)
	c := startOn(t, w, vfs.NewMem())
	for i, votes := range []int{3, 1, 0} {
		w.report(c, lost[i], votes)
	}
	require.Equal(t, health.OK, c.accountHealth(health.OK).Severity, "the history is still arriving")
	requireFollows(t, w, c, lost[2])
	require.Len(t, c.sender.Unfinished(), 3, "the wallet submits the uncertified payments")
	funds, _, err := c.Funds(t.Context(), c.Address(), asset)
	require.NoError(t, err)
	require.EqualValues(t, 90, funds.Spendable.Int64())
}

func TestWalletDoesNotFollowAPaymentThatCannotGetVotes(t *testing.T) {
	w := newWorld(t, 4)
	c := startOn(t, w, vfs.NewMem())
	env := signedElsewhere(t, w, 1_000, 1)[0].Envelope()
	env.Amount.SetUint64(1_000) // more than the account has
	unfunded, err := w.rules.SignTx(env, w.account(0))
	require.NoError(t, err)
	w.report(c, unfunded, 0)
	id, err := c.Pay(t.Context(), w.order(4))
	require.NoError(t, err)
	require.Zero(t, paid(t, c, id).Seq())
}

// The only validator that has voted for a payment was not in the quorum that reported the history.
func TestPaymentThatIsReportedLate(t *testing.T) {
	for name, tc := range map[string]struct {
		signed uint64
		votes  int
		rival  bool
	}{
		"signed before the start": {1_050, 1, false},
		"signed after the start":  {1_100, 1, true},
		"certified":               {1_050, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4)
			c := startOn(t, w, vfs.NewMem())
			start := fastpay.Block{Number: 2, Hash: [32]byte{2}, Time: 1_100}
			c.replica.Advance(fastpay.ChainView{Latest: start, Finalized: start}, time.Now())
			w.showBlock(c, start.Number, start.Time)
			require.NoError(t, c.guard.awaitHistory(t.Context()))
			late := signedElsewhere(t, w, tc.signed, 1)[0]
			w.report(c, late, tc.votes)
			if !tc.rival {
				requireFollows(t, w, c, late)
				return
			}
			_, err := c.Pay(t.Context(), w.order(4))
			require.ErrorIs(t, err, ErrRival)
			require.NoError(t, c.Resume(c.Address()))
			requireFollows(t, w, c, late)
		})
	}
}

func TestWalletSignsNothingIntoAGap(t *testing.T) {
	w := newWorld(t, 4)
	lost := signedElsewhere(t, w, 1_000, 1, 2)
	c := startOn(t, w, vfs.NewMem())
	w.report(c, lost[1], 3)
	_, err := c.Pay(t.Context(), w.order(4))
	require.ErrorIs(t, err, fastpay.ErrLaneGap)
	w.report(c, lost[0], 0)
	requireFollows(t, w, c, lost[1])
}

func TestEvictedOwnPaymentIsNoRival(t *testing.T) {
	w := newWorld(t, 4)
	cfg := w.config(w.store(vfs.NewMem()))
	cfg.Board = fastpay.DefaultBoardLimits()
	cfg.Board.Settled = 0
	c, err := New(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, errors.Join(c.node.Close(), cfg.Store.Close())) }()
	c.guard.source = noHistory{}
	w.showBlock(c, 1, 1_000)
	id, err := c.Pay(t.Context(), w.order(1))
	require.NoError(t, err)
	tx, at := paid(t, c, id), fastpay.Block{Number: 2, Time: 1_001}
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) {
		b.RetainFrom(0) // the order book is not running
		used := tx76.Outcome{Sender: tx.Sender(), NonceKey: tx.Lane().NonceKey(w.committee), BlockNumber: at.Number}
		b.ApplyChain(fastpay.ChainView{Latest: at, Finalized: at, Outcomes: []tx76.Outcome{used}})
		b.ApplyChain(fastpay.ChainView{Latest: at, Finalized: at})
		require.Zero(t, b.Len())
	}))
	w.report(c, tx, 3)
	_, found := c.Rival(c.Address())
	require.False(t, found)
}

// updates is a Follower that reports a fixed series of updates, and then returns.
type updates []tempo.Update

func (us updates) Run(_ context.Context, handle func(tempo.Update) error) error {
	for _, u := range us {
		if err := handle(u); err != nil {
			return err
		}
	}
	return nil
}

// Another wallet's payment becomes final and is evicted before this wallet pays again.
func TestEvictedRivalPaymentStopsTheWallet(t *testing.T) {
	w := newWorld(t, 4)
	theirs, at := signedElsewhere(t, w, 1_000, 1)[0], tempo.Header{Number: 3, Time: 1_001}
	cfg := w.config(w.store(vfs.NewMem()))
	cfg.Board = fastpay.DefaultBoardLimits()
	cfg.Board.Settled = 0
	cfg.Follower = updates{{Latest: at, Finalized: at, Outcomes: []tx76.Outcome{w.outcome(theirs, at.Number, true)}}, {Latest: at, Finalized: at}}
	c, err := New(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, errors.Join(c.node.Close(), cfg.Store.Close())) }()
	c.guard.source = noHistory{}
	require.NoError(t, c.guard.run(t.Context()))
	w.report(c, theirs, 3)
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) { b.RetainFrom(0) })) // the order book is not running

	require.NoError(t, c.followChain(t.Context()))
	c.replica.Read(func(b *fastpay.Board) { require.Zero(t, b.Len()) })
	id, found := c.Rival(c.Address())
	require.True(t, found)
	require.Equal(t, theirs.ID(), id)
}

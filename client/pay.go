package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/client/internal/window"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/ethereum/go-ethereum/common"
)

// Order is a payment to be made:
//
//	type Order struct {
//		From     common.Address // payer, one of the client's accounts; zero selects the first
//		To       common.Address // payee
//		Asset    common.Address // token
//		Amount   uint256.Int    // in token units
//		Parents  Parents        // incoming payments to spend; Parents{Auto: true} selects them as needed
//		Note     string         // optional; the payment carries its SHA-256, and the payee is sent the text
//		Payout   bool           // pay out of the vault, to the payee's ordinary account
//		HashOnly bool           // do not send the text of Note, for example because the payee has requested it
//	}
type Order = planner.Order

// Parents selects the incoming payments that a payment cites as funds:
//
//	type Parents struct {
//		Auto bool         // cite none if the balance covers the amount, and otherwise as few as possible
//		IDs  []fastpay.ID // cite these, if Auto is not set
//	}
type Parents = planner.Parents

// ErrUnknownAccount means that the client does not have the key of an account.
var ErrUnknownAccount = walletapi.ErrUnknownAccount

// Pay signs a payment, writes it to disk and sends it. It does not wait for its votes: the client keeps submitting the
// payment, also after a restart. Use [Client.Wait] for the outcome. Pay can be called concurrently. Each payment of an
// account and asset depends on the previous one.
//
// If the wallet pays faster than the validators certify, Pay waits for earlier payments. It stops doing so once the validators
// have certified nothing for three seconds. It then returns [fastpay.NonceSeqTooHigh] if [fastpay.MaxDepth] payments of the
// account and asset have no QC. The error's text names any code with which validators refuse the oldest of them.
//
// The first payment of a run waits until a quorum of validators has reported what the accounts have signed so far,
// because the store may be an outdated copy, and follows those that are still pending. [ErrRival] means that another
// wallet pays from the account. The same wait makes the client receive any committee change that it has missed.
//
// If the network has fees, the account is debited the amount plus the fee, which is at most [Config.MaxFee].
//
// An error that wraps a [fastpay.Code] is the reason why the validators would refuse the payment; nothing was signed.
// After an error that wraps [replica.ErrStoreFailed], the payment was not sent but may be on disk, in which case the
// next start sends it.
func (c *Client) Pay(ctx context.Context, o Order) (fastpay.ID, error) { return c.pay(ctx, o, nil) }

// pay makes a payment and stores its idempotency key, which may be nil, with it.
func (c *Client) pay(ctx context.Context, o Order, key *common.Hash) (_ fastpay.ID, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	if o.From == (common.Address{}) {
		o.From = c.address
	}
	w := c.accounts.signer(o.From)
	if w == nil {
		return fastpay.ID{}, fmt.Errorf("paying: %w: %s", ErrUnknownAccount, o.From)
	}
	start := c.cfg.Now()
	tx, err := c.sign(ctx, w, o, key)
	// The refusal may be due to a payment, a dependency of one, or a block that has not arrived.
	completeCredits := func() error { return c.planner.CompleteCredits(ctx, c.node, o.From, o.Asset) }
	for _, fetch := range []func() error{
		completeCredits,
		func() error {
			// A wallet that has just started is not connected yet.
			return errors.Join(c.guard.awaitValidator(ctx), c.replica.FetchAccount(ctx, c.node, o.From), completeCredits())
		},
		func() error { return c.awaitChainBriefly(ctx) },
	} {
		if !errors.Is(err, fastpay.InsufficientFunds) && !errors.Is(err, fastpay.ErrLaneGap) {
			break
		}
		if ferr := fetch(); ferr != nil {
			logger.Debugw("updating the account's funds failed", "error", ferr)
		}
		tx, err = c.sign(ctx, w, o, key)
	}
	if err != nil {
		return fastpay.ID{}, fmt.Errorf("paying: %w", err)
	}
	if o.Note != "" && !o.HashOnly {
		err = c.notes.Send(tx, o.Note) // the journal's sync also makes the text durable
	}
	if err == nil {
		err = c.journal.append(tx, key)
	}
	if err != nil {
		return fastpay.ID{}, fmt.Errorf("paying: payment %s was not sent, but it may be on disk: in that case this wallet sends it at its next start, so check for it then before you pay again: %w", tx.ID(), err)
	}
	c.metrics.paid.Inc()
	c.cfg.Tracer.Record(tx.ID(), tracing.Span{Name: "client.pay", Start: start, End: c.cfg.Now()})
	return tx.ID(), nil
}

// accountSigner signs the payments of one account, one at a time, because a lane must have a single writer.
type accountSigner struct {
	key  *ecdsa.PrivateKey
	lock chan struct{}   // a mutex that a context can interrupt
	full window.FullLane // guarded by lock
}

// sign plans, signs and records a payment.
func (c *Client) sign(ctx context.Context, w *accountSigner, o Order, key *common.Hash) (signed *fastpay.Tx, _ error) {
	defer c.planner.Expect(o.From, o)()
	select {
	case w.lock <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-w.lock }()
	if !c.guard.ready(o.From) {
		c.node.Redial() // the network may be back
		// An invalid order need not wait for the history. A temporary refusal may be due to a payment or a committee that the
		// wallet has missed.
		if _, _, err := c.plan(ctx, w, o); err != nil && (!errors.Is(err, fastpay.TemporaryUnavailable) || ctx.Err() != nil) {
			return nil, err
		}
		if err := c.guard.awaitHistoryOf(ctx, o.From); err != nil {
			return nil, err
		}
	}
	place, err := c.window.Enter(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { place.Fill(signed) }()
	for {
		if err := c.replica.Failed(); err != nil {
			return nil, err
		}
		if err := c.guard.check(o.From); err != nil {
			return nil, err
		}
		if err := c.guard.adoptPending(ctx); err != nil {
			return nil, err
		}
		tx, at, err := c.plan(ctx, w, o)
		if err == nil {
			err = c.guard.check(o.From) // planning may have waited for the next committee
		}
		if err != nil {
			return nil, err
		}
		again, err := c.record(ctx, tx, at, key)
		if again || errors.Is(err, fastpay.NonceSeqTooHigh) && w.full.Pause(ctx, tx.Envelope().Prev) {
			continue
		}
		return tx, err
	}
}

// plan signs the account's next payment and returns the block on which it is based. Between two epochs it waits for the
// next committee.
func (c *Client) plan(ctx context.Context, w *accountSigner, o Order) (tx *fastpay.Tx, at fastpay.Block, err error) {
	var env fastpay.Envelope
	err = c.planner.Bridge(ctx, func() error {
		return c.planner.Do(ctx, func(turn *planner.Turn) (err error) {
			env, err = turn.Next(ctx, o.From, o)
			at = turn.Block()
			return err
		})
	})
	if err == nil {
		err = c.checkFee(&env.Fee)
	}
	if err != nil {
		return nil, at, err
	}
	tx, err = c.cfg.Rules.SignTx(env, w.key)
	return tx, at, err
}

// record checks a signed payment as a validator would, and records it. again means that the payment was refused after a
// new block arrived, and must be planned again.
func (c *Client) record(ctx context.Context, tx *fastpay.Tx, planned fastpay.Block, key *common.Hash) (again bool, err error) {
	err = c.planner.Do(ctx, func(turn *planner.Turn) error {
		promise, err := turn.Decide(ctx, tx)
		again = err != nil && turn.Block() != planned
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil { // nothing above is sure to check it, and the next step cannot be undone
			return err
		}
		if err = c.recordIntent(key, tx.ID()); err == nil {
			err = turn.Record(promise)
		}
		if err != nil {
			return fmt.Errorf("the payment was not sent: %w", err)
		}
		return nil
	})
	return again && ctx.Err() == nil, err
}

// commit makes recorded payments durable.
func (c *Client) commit(entries []entry) error {
	w := c.cfg.Store.NewWrite()
	if err := recordOnce(w, entries); err != nil {
		return err
	}
	return c.replica.Commit(w)
}

// send gossips durable payments and passes them to the courier.
func (c *Client) send(txs []*fastpay.Tx) {
	payments := make(map[common.Hash][]fastpay.Payment, 1)
	for _, p := range c.replica.Payments(txs) {
		payments[p.Tx.CommitteeID()] = append(payments[p.Tx.CommitteeID()], p)
	}
	for committee, batch := range payments {
		err := c.node.PublishPayments(context.Background(), committee, batch) // does not block
		if err != nil {
			logger.Debugw("payments were not gossiped, submitting them directly", "payments", len(batch), "error", err)
		}
		sent := make([]*fastpay.Tx, len(batch))
		for i, p := range batch {
			sent[i] = p.Tx
		}
		c.sender.Add(sent, err == nil && c.node.GossipReachesValidator(committee))
	}
}

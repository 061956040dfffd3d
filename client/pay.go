package client

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/ethereum/go-ethereum/common"
)

// Order is a payment to be made:
//
//	type Order struct {
//		From     common.Address // the account that pays, one of the client's; zeros: the first one
//		To       common.Address // the account that is paid
//		Asset    common.Address // the token
//		Amount   uint256.Int    // in token units
//		Parents  Parents        // incoming payments to pay with: Parents{Auto: true} cites what is needed
//		Note     string         // its SHA-256 is in the payment, and the payee is sent the text; empty for none
//		Payout   bool           // out of the vault that the money is in, to the payee's own account
//		HashOnly bool           // the text of Note is not sent, as for a request, whose payee has it
//	}
type Order = planner.Order

// Parents says which incoming payments a payment cites as funds:
//
//	type Parents struct {
//		Auto bool         // none if the balance covers the amount, else the fewest that do
//		IDs  []fastpay.ID // these, if Auto is not set
//	}
type Parents = planner.Parents

// ErrUnknownAccount means that an order names a payer whose key the client does not have.
var ErrUnknownAccount = walletapi.ErrUnknownAccount

// Pay signs a payment, makes it durable, and hands it to the network. It returns at
// once; the client sees to it that it reaches the validators, also after a
// restart. Use [Client.Wait] for the outcome. Any number of payments can be made at the same
// time: those of one account and asset stand on each other.
//
// The first payment of a run waits until a quorum of the validators has told what the wallet's
// accounts have signed so far: its store may be a copy, or older than that. [ErrRival] means
// that somebody else pays from the account.
//
// If the network has fees, the account is debited the amount plus the fee, which is at most [Config.MaxFee].
//
// An error that wraps a [fastpay.Code] says why the validators would refuse it;
// nothing was signed then. With one that wraps [replica.ErrStoreFailed] the payment was not
// sent, and may be on disk all the same: the next start sends it then.
func (c *Client) Pay(ctx context.Context, o Order) (fastpay.ID, error) { return c.pay(ctx, o, nil) }

// pay pays, and notes with the payment the key that it is made for.
func (c *Client) pay(ctx context.Context, o Order, key *common.Hash) (fastpay.ID, error) {
	if o.From == (common.Address{}) {
		o.From = c.address
	}
	w := c.accounts.signer(o.From)
	if w == nil {
		return fastpay.ID{}, fmt.Errorf("paying: %w: %s", ErrUnknownAccount, o.From)
	}
	start := c.cfg.Now()
	tx, err := c.sign(ctx, w, o, key)
	// What the payment is to be made of may stand on payments that are not known here, or may
	// have been lost itself.
	for _, fetch := range []func(context.Context, replica.Network, common.Address) error{c.replica.CompleteCredits, c.replica.FetchAccount} {
		if !errors.Is(err, fastpay.InsufficientFunds) || !o.Parents.Auto {
			break
		}
		if ferr := fetch(ctx, c.node, o.From); ferr != nil {
			logger.Debugw("fetching payments to the account failed", "error", ferr)
		}
		tx, err = c.sign(ctx, w, o, key)
	}
	if err != nil {
		return fastpay.ID{}, fmt.Errorf("paying: %w", err)
	}
	if o.Note != "" && !o.HashOnly {
		err = c.notes.Send(tx, o.Note) // the payment's sync takes the text to the disk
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

// writer signs the payments of one account, one at a time: a lane has one writer.
type accountSigner struct {
	key  *ecdsa.PrivateKey
	lock chan struct{} // holds one: somebody signs
}

// sign plans, signs and records a payment.
func (c *Client) sign(ctx context.Context, w *accountSigner, o Order, key *common.Hash) (*fastpay.Tx, error) {
	select {
	case w.lock <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-w.lock }()
	if !c.guard.ready(o.From) {
		if _, _, err := c.plan(ctx, w, o); err != nil {
			return nil, err // whatever the validators tell
		}
		if err := c.guard.awaitHistoryOf(ctx, o.From); err != nil {
			return nil, err
		}
	}
	for {
		if err := c.replica.Failed(); err != nil {
			return nil, err
		}
		if err := c.guard.check(o.From); err != nil {
			return nil, err
		}
		tx, at, err := c.plan(ctx, w, o)
		if err != nil {
			return nil, err
		}
		again, err := c.record(ctx, tx, at, key)
		if !again {
			return tx, err
		}
	}
}

// plan signs the account's next payment as it stands at a block. Between two committees it waits for the second.
func (c *Client) plan(ctx context.Context, w *accountSigner, o Order) (tx *fastpay.Tx, at fastpay.Block, err error) {
	var env fastpay.Envelope
	err = c.planner.Bridge(ctx, func() error {
		turn, err := c.planner.Take(ctx)
		if err != nil {
			return err
		}
		defer turn.Release()
		env, err = turn.Next(ctx, o.From, o)
		at = turn.Block()
		return err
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

// record decides on a signed payment as the validators do, and notes it. It is planned again
// if it is refused only because a block came since.
func (c *Client) record(ctx context.Context, tx *fastpay.Tx, planned fastpay.Block, key *common.Hash) (again bool, err error) {
	turn, err := c.planner.Take(ctx)
	if err != nil {
		return false, err
	}
	defer turn.Release()
	promise, err := turn.Decide(ctx, tx)
	if err != nil {
		return turn.Block() != planned && ctx.Err() == nil, err
	}
	if err = c.recordIntent(key, tx.ID()); err == nil {
		err = turn.Record(promise)
	}
	if err != nil {
		return false, fmt.Errorf("the payment was not sent: %w", err)
	}
	return false, nil
}

// commit makes recorded payments durable.
func (c *Client) commit(entries []entry) error {
	w := c.cfg.Store.NewWrite()
	if err := recordOnce(w, entries); err != nil {
		return err
	}
	return c.replica.Commit(w)
}

// send hands durable payments to the network.
func (c *Client) send(txs []*fastpay.Tx) {
	payments := make(map[common.Hash][]fastpay.Payment, 1)
	for _, p := range c.replica.Payments(txs) {
		payments[p.Tx.CommitteeID()] = append(payments[p.Tx.CommitteeID()], p)
	}
	for committee, batch := range payments {
		err := c.node.PublishPayments(context.Background(), committee, batch) // which only queues
		if err != nil {
			logger.Debugw("payments were not gossiped, submitting them directly", "payments", len(batch), "error", err)
		}
		sent := make([]*fastpay.Tx, len(batch))
		for i, p := range batch {
			sent[i] = p.Tx
		}
		c.sender.Add(sent, err == nil)
	}
}

// Funds returns what an account holds and may spend in an asset, at the pinned
// finalized block and by the evidence held here: complete for the client's own
// accounts, and for others as far as their payments have come here.
func (c *Client) Funds(ctx context.Context, owner, asset common.Address) (fastpay.Funds, fastpay.Block, error) {
	if err := c.replica.CompleteCredits(ctx, c.node, owner); err != nil && ctx.Err() == nil {
		logger.Debugw("fetching the dependencies of incoming payments failed", "error", err)
	}
	turn, err := c.planner.Take(ctx)
	if err != nil {
		return fastpay.Funds{}, fastpay.Block{}, fmt.Errorf("reading funds: %w", err)
	}
	defer turn.Release()
	funds, err := turn.Funds(ctx, owner, asset)
	return funds.Funds, funds.Block, err
}

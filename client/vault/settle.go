package vault

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
)

// Status is the state of a payment when [Client.Settle] returns.
type Status string

// The values of Status.
const (
	Settled        Status = "settled" // by a transaction of this call
	AlreadySettled Status = "already" // by another transaction
	Unsettled      Status = "unsettled"
)

// Result is the outcome of one payment in a [Settlement].
type Result struct {
	ID     fastpay.ID
	Wanted bool // false for a payment that only a wanted one depends on
	Status Status
	TxHash common.Hash // of the transaction that settled it
	Reason string      // why it is unsettled
}

// Settlement is the result of [Client.Settle].
type Settlement struct {
	Payments     []Result
	Transactions []common.Hash // that were executed, in order
}

// Settle executes certified payments and their closures on the chain, at the account's cost. source provides the QCs of
// the closures and may be nil. Payments that the chain already has or would refuse are not sent.
//
// Settle sends one batch at a time and limits it to what the account can pay for. If no block includes a batch, the next
// one has a higher tip and, unless it is small already, half the gas. If the blocks are full shortly before a payment
// expires, the first batch already has a higher tip. A nil error does not mean that every payment is settled: see
// [Result.Status]. If an error occurs after a transaction was executed, Settle may return both a settlement and the error.
func (c *Client) Settle(ctx context.Context, wanted []*fastpay.QC, source QCSource) (*Settlement, error) {
	order, err := c.pending(ctx, wanted, source)
	if err != nil {
		return nil, err
	}
	b := c.newBatcher()
	stopped := b.send(ctx, order)
	if stopped != nil && len(b.sent) == 0 {
		return nil, stopped
	}
	results, err := b.results(ctx, slices.Concat(order, wanted), idsOf(wanted))
	if err != nil {
		if len(b.sent) > 0 {
			err = &UnreadError{b.sent[len(b.sent)-1], err}
		}
		return nil, err
	}
	if stopped == nil && len(b.sent) > 0 {
		stopped = c.awaitFinal(ctx, b.sent[len(b.sent)-1])
	}
	return &Settlement{Payments: results, Transactions: b.sent}, stopped
}

// PrepareSettlement is like [Client.Settle], but sends nothing and returns a request for a sponsor. The request is nil if
// there is nothing to send.
func (c *Client) PrepareSettlement(ctx context.Context, wanted []*fastpay.QC, source QCSource) (*Request, error) {
	order, err := c.pending(ctx, wanted, source)
	if err != nil || len(order) == 0 {
		return nil, err
	}
	r := &Request{Schema: requestSchema, Description: "the settlement of 1 payment", Expiry: order[0].Tx().Envelope().ValidBefore}
	if len(order) > 1 {
		r.Description = fmt.Sprintf("the settlement of %d payments", len(order))
	}
	isWanted := idsOf(wanted)
	for _, qc := range order {
		r.Expiry = min(r.Expiry, qc.Tx().Envelope().ValidBefore)
		if isWanted[qc.Tx().ID()] {
			r.Payments = append(r.Payments, qc.Encode())
		} else {
			r.ReliedOn = append(r.ReliedOn, qc.Encode())
		}
	}
	return r, nil
}

func idsOf(qcs []*fastpay.QC) map[fastpay.ID]bool {
	ids := make(map[fastpay.ID]bool, len(qcs))
	for _, qc := range qcs {
		ids[qc.Tx().ID()] = true
	}
	return ids
}

func laneOf(asset, owner common.Address) tx76.Lane {
	return tx76.Lane{Owner: owner, NonceKey: tempo.VaultKey(asset)}
}

// results reads from the vault's logs what used each payment's slot. A successful transaction may have skipped any payment.
func (b *batcher) results(ctx context.Context, qcs []*fastpay.QC, wanted map[fastpay.ID]bool) ([]Result, error) {
	chain := b.cfg.Chain
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return nil, err
	}
	var txs []*fastpay.Tx
	var lanes []tx76.Lane
	seen := make(map[fastpay.ID]bool)
	for _, qc := range qcs {
		if tx := qc.Tx(); !seen[tx.ID()] {
			seen[tx.ID()] = true
			txs, lanes = append(txs, tx), append(lanes, laneOf(tx.Lane().Asset, tx.Sender()))
		}
	}
	next, err := chain.NoncesAt(ctx, head.Number, head.Hash, lanes)
	if err != nil {
		return nil, err
	}
	var used []tx76.Slot
	for i, tx := range txs {
		if tx.Seq() < next[i] {
			used = append(used, tx76.Slot{Lane: lanes[i], Nonce: tx.Seq()})
		}
	}
	outcomes, errs := chain.OutcomesAt(ctx, head.Number, head.Hash, used)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	results := make([]Result, len(txs))
	for i, tx := range txs {
		var o *tx76.Outcome
		if tx.Seq() < next[i] {
			o, outcomes = outcomes[0], outcomes[1:]
		}
		results[i] = b.result(tx, o)
		results[i].Wanted = wanted[tx.ID()]
	}
	return results, nil
}

// result describes a payment by the outcome of its slot, which is nil if the slot is unused.
func (b *batcher) result(tx *fastpay.Tx, o *tx76.Outcome) Result {
	r := Result{ID: tx.ID(), Status: Unsettled}
	refusal, refused := b.refused[tx.ID()]
	switch {
	case o == nil && refused:
		r.Reason = explain(refusal)
	case o == nil:
		r.Reason = "no block has executed it: run this again"
	case len(o.Transfers) != 1 || o.Transfers[0].Memo != common.Hash(tx.ID()):
		r.Reason = "another payment of the payer has taken its slot"
	case slices.Contains(b.sent, o.TxHash):
		r.Status, r.TxHash = Settled, o.TxHash
	default:
		r.Status, r.TxHash = AlreadySettled, o.TxHash
	}
	return r
}

// explain describes why the vault skips a payment.
func explain(r contract.Result) string {
	switch r {
	case contract.Turn:
		return "an earlier payment of the same payer must be settled first: run this in the payee's home directory, or add that payment's QC file"
	case contract.Funds:
		return "the payer's money comes from a payment that is not on the chain yet: run this in the payee's home directory, or add that payment's QC file"
	case contract.Expired:
		return "its valid_before has passed"
	case contract.Frozen:
		return "the token's issuer has blocked the payer"
	}
	return r.String()
}

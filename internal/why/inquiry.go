// Package why explains why a payment has not been certified or settled.
//
// An [Inquirer] runs in the peer and collects the facts in a [document.Why]. An [Adviser] runs in the command and
// turns that document into a reason and a next step.
package why

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/courier"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/daemon")

const (
	// inquiryTimeout limits all requests to other peers for one explanation.
	inquiryTimeout = 10 * time.Second
	// submitTimeout limits the resubmission of one payment. A validator normally decides within milliseconds.
	submitTimeout = 5 * time.Second
	// fundsTimeout limits the query of the payer's funds at the chain node.
	fundsTimeout = 3 * time.Second
	// maxQueried limits the payments that are queried for one explanation. A later one continues further up the chain
	// of dependencies.
	maxQueried = 8
)

// Wallet reads funds as a client sees them, which includes its own payments that are not certified yet.
type Wallet interface {
	Funds(ctx context.Context, owner, asset common.Address) (fastpay.Funds, fastpay.Block, error)
}

// Validator is the validator that runs in the inquiring peer.
type Validator interface {
	// Decide submits a payment to the validator and records its vote or refusal. The error is the store's.
	Decide(ctx context.Context, tx *fastpay.Tx) error
	// Attempts describes the validator's attempts to settle a payment.
	Attempts(id fastpay.ID) *document.Submission
}

// Inquirer explains payments from the point of view of one running peer.
type Inquirer struct {
	Peer      *peer.Peer
	Role      peer.Role
	Describer *document.Describer
	// Archived looks up a payment that the replica does not hold.
	Archived  func(fastpay.ID) (rec replica.Record, ok bool, err error)
	Wallet    Wallet    // nil unless the peer is a client
	Validator Validator // nil unless the peer is a validator
}

// Explain follows a payment's dependencies to the payment that holds it up, and describes each step.
func (q *Inquirer) Explain(ctx context.Context, id fastpay.ID) (document.Why, error) {
	doc, err := q.trace(ctx, id)
	if err != nil {
		return doc, err
	}
	root := &doc.Steps[len(doc.Steps)-1]
	if root.Payment == nil {
		return doc, nil
	}
	rec, known, err := q.record(idOf(root))
	if known {
		doc.Funds, doc.Settlement = q.payerFunds(ctx, &rec), q.Settlement(&rec)
	}
	return doc, err
}

func idOf(step *document.WhyStep) fastpay.ID { return fastpay.ID(common.HexToHash(step.TxID)) }

// record prefers the replica, because an archive receives each change slightly later.
func (q *Inquirer) record(id fastpay.ID) (rec replica.Record, known bool, err error) {
	if rec, known = q.Role.Replica().Record(id); known {
		return rec, true, nil
	}
	return q.Archived(id)
}

// trace diagnoses a payment repeatedly, and in between queries other peers about one step, starting at the root. An
// unknown payment is fetched. An uncertified one is resubmitted, because a validator's last response may be outdated,
// and an aggregator has received none.
func (q *Inquirer) trace(ctx context.Context, id fastpay.ID) (doc document.Why, err error) {
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeout)
	defer cancel()
	var asked []document.AskedPeer
	queried := make(map[string]bool)
	for {
		if doc, err = q.Describer.Why(id, q.chainIsStale(), q.record); err != nil {
			return doc, err
		}
		if doc.Steps[len(doc.Steps)-1].Payment == nil {
			doc.Asked = asked
		}
		step := nextToQuery(doc.Steps, queried)
		if step == nil || len(queried) == maxQueried || ctx.Err() != nil {
			return doc, nil
		}
		queried[step.TxID] = true
		if step.Payment == nil {
			asked = append(document.AskedOf(q.Role.Replica().Locate(ctx, q.Role.Node(), idOf(step))), q.disconnected()...)
		} else if err := q.resubmit(ctx, idOf(step)); err != nil {
			return doc, err
		}
	}
}

// nextToQuery returns the step closest to the root that lacks a QC and was not queried yet, or nil.
func nextToQuery(steps []document.WhyStep, queried map[string]bool) *document.WhyStep {
	for i := range slices.Backward(steps) {
		step := &steps[i]
		switch step.Reason {
		case fastpay.ReasonUnknown, fastpay.ReasonVotes, fastpay.ReasonUnreached, fastpay.ReasonPredecessor, fastpay.ReasonParent, fastpay.ReasonRefused:
			if !queried[step.TxID] && stageOf(step.Payment).AwaitsQuorum() {
				return step
			}
		}
	}
	return nil
}

// stageOf returns the stage of p, which may be nil.
func stageOf(p *document.Payment) fastpay.Stage {
	if p == nil || p.Stage == nil {
		return fastpay.StageUnknown
	}
	return fastpay.Stage(*p.Stage)
}

// disconnected lists the active validators that cannot be queried.
func (q *Inquirer) disconnected() (out []document.AskedPeer) {
	for _, m := range q.Role.Node().Members(q.Peer.Committee(q.Role).ID()) {
		if m.Peer != "" {
			continue
		}
		problem := "it is not connected"
		if m.Problem != "" {
			problem += ": " + m.Problem
		}
		out = append(out, document.AskedPeer{Name: document.OrNull(m.Name), Role: new(string(p2p.RoleValidator)), Problem: &problem})
	}
	return out
}

// resubmit sends a payment to the validators that have not voted for it, including the local one. Their responses are
// recorded in the replica. Unreachable validators are not an error, since the next diagnosis names them.
func (q *Inquirer) resubmit(ctx context.Context, id fastpay.ID) error {
	rec, known, err := q.record(id)
	if !known {
		return err
	}
	r, node := q.Role.Replica(), q.Role.Node()
	if q.Validator != nil {
		if err := q.Validator.Decide(ctx, rec.Tx); err != nil {
			logger.Errorw("evidence was not stored", "error", err)
		}
	}
	if err := r.AddPayment(fastpay.Payment{Tx: rec.Tx}); err != nil && !errors.Is(err, fastpay.ErrKnown) {
		logger.Debugw("restoring an archived payment failed", "tx", id, "error", err)
		return nil
	}
	payment := r.Payment(rec.Tx)
	if err := node.PublishPayments(ctx, rec.Tx.CommitteeID(), []fastpay.Payment{payment}); err != nil {
		logger.Debugw("payment was not gossiped", "tx", id, "error", err)
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	courier.New(courier.Config{Replica: r, Now: q.Peer.Now}).Once(ctx, node, payment)
	return nil
}

// payerFunds returns the funds of an uncertified payment's payer. It returns nil if they are irrelevant or unreadable.
func (q *Inquirer) payerFunds(ctx context.Context, rec *replica.Record) *document.Balance {
	env := rec.Tx.Envelope()
	asset, listed := q.Peer.File.AssetByAddress(env.Asset)
	if !listed || rec.Stage.Rank() >= fastpay.StageCertified.Rank() || rec.Stage.Terminal() && rec.Stage != fastpay.StageRejected {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, fundsTimeout)
	defer cancel()
	read := q.finalizedFunds
	if q.Wallet != nil {
		read = q.Wallet.Funds
	}
	funds, block, err := read(ctx, env.Sender, env.Asset)
	if err != nil {
		logger.Debugw("reading the payer's funds failed", "account", env.Sender, "error", err)
		return nil
	}
	return new(document.BalanceOf(env.Sender, &asset, &funds, block.Number))
}

// finalizedFunds reads an account's funds at the latest finalized block.
func (q *Inquirer) finalizedFunds(ctx context.Context, owner, asset common.Address) (_ fastpay.Funds, at fastpay.Block, _ error) {
	p := planner.New(planner.Config{
		Rules: q.Peer.Rules, Replica: q.Role.Replica(), Chain: q.Peer.Chain, State: peer.StateReader(q.Peer.Chain), Now: q.Peer.Now,
	})
	q.Role.Replica().Read(func(b *fastpay.Board) { at = b.Finalized() })
	if at.Hash != (common.Hash{}) {
		p.Pin(at, nil, false, q.Peer.Now())
	}
	turn, err := p.Take(ctx)
	if err != nil {
		return fastpay.Funds{}, at, err
	}
	defer turn.Release()
	funds, err := turn.Funds(ctx, owner, asset)
	return funds.Funds, funds.Block, err
}

// Settlement describes how a certified payment gets to the chain. It returns nil unless the payment waits for a block,
// or has expired or conflicted in spite of its QC.
func (q *Inquirer) Settlement(rec *replica.Record) *document.Settlement {
	waiting := rec.Stage == fastpay.StageCertified || rec.Stage == fastpay.StageQueuedOnchain
	lost := rec.QC != nil && (rec.Stage == fastpay.StageExpired || rec.Stage == fastpay.StageConflicted)
	if !waiting && !lost {
		return nil
	}
	doc := new(document.Settlement)
	if certified := rec.Timeline.QC; waiting && !certified.IsZero() {
		// The next validator takes over every two block times (section 4.7).
		attempt := uint64(max(q.Peer.Now().Sub(certified), 0) / (2 * q.blockTime()))
		if c, known := q.Peer.Rules.Committee(rec.Tx.CommitteeID()); known {
			attempt = submitterOffset(q.Role.Node().Members(c.ID()), rec.Tx.Home(c), attempt)
		}
		if name, ok := q.Describer.TurnOf(rec.Tx, attempt); ok {
			doc.Turn = &name
		}
	}
	if q.Validator != nil {
		doc.Own = q.Validator.Attempts(rec.Tx.ID())
	}
	return doc
}

// submitterOffset returns how many positions after a lane's home validator the submitter of an attempt is. Validators
// that are unreachable or cannot pay the chain's fees are skipped (section 4.7).
func submitterOffset(members []p2p.MemberInfo, home int, attempt uint64) uint64 {
	var offsets []uint64
	for i := range members {
		if m := members[(home+i)%len(members)]; m.Reached() && !slices.Contains(m.Lacks, p2p.LackFees) {
			offsets = append(offsets, uint64(i))
		}
	}
	if len(offsets) == 0 {
		return attempt
	}
	return offsets[attempt%uint64(len(offsets))]
}

func (q *Inquirer) blockTime() time.Duration {
	return time.Duration(q.Peer.File.Chain.BlockTimeSeconds) * time.Second
}

// chainIsStale reports whether the chain node has delivered no block for an unusually long time.
func (q *Inquirer) chainIsStale() bool {
	seen := q.Role.Replica().BlocksSeen()
	return len(seen) == 0 || q.Peer.Now().Sub(seen[len(seen)-1].Seen) > health.StaleAfter(q.blockTime())
}

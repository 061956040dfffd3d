package document

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// Payment describes a payment. ok is false if it is unknown.
func (d *Describer) Payment(id fastpay.ID) (doc Payment, ok bool) {
	rec, ok := d.replica.Record(id)
	if !ok {
		return Payment{}, false
	}
	return d.PaymentOf(&rec)
}

// PaymentOf describes a payment from its record, which may have been loaded from disk. ok is false if its committee is
// not in the network file.
func (d *Describer) PaymentOf(rec *replica.Record) (doc Payment, ok bool) {
	c, ok := d.rules.Committee(rec.Tx.CommitteeID())
	if !ok {
		return Payment{}, false
	}
	doc = d.payment(rec, c)
	doc.Heads = d.Heads(c)
	if rec.Stage.Rank() < fastpay.StageCertified.Rank() {
		d.explainWaiting(&doc, c)
	}
	return doc, true
}

// payment fills in the fields that come from the record itself.
func (d *Describer) payment(rec *replica.Record, c *fastpay.Committee) Payment {
	tx, t := rec.Tx, &rec.Timeline
	env, id := tx.Envelope(), tx.ID()
	doc := Payment{
		Schema: PaymentSchema, TxID: id.Hex(), From: env.Sender.Hex(), To: env.Recipient.Hex(), Asset: env.Asset.Hex(),
		Amount: env.Amount.Dec(), Fee: env.Fee.Dec(), Seq: strconv.FormatUint(env.Seq, 10), Parents: hexList(env.Parents), Note: hashOrNull(env.Note),
		ValidBefore: strconv.FormatUint(env.ValidBefore, 10), Restart: strconv.FormatUint(env.Restart, 10),
		CommitteeID: env.CommitteeID.Hex(), Raw: hexOf(tx.Encode()), Threshold: c.Quorum(), Total: c.Total(),
		Votes: []Vote{}, Signers: []string{}, Waiting: []WaitingFor{}, Heads: []Head{},
		FirstSeenMicros: microsOrNull(t.FirstSeen), CertifiedMicros: microsOrNull(t.QC), QueuedMicros: microsOrNull(t.Queued),
		IncludedMicros: microsOrNull(t.Included), FinalizedMicros: microsOrNull(t.Finalized),
	}
	if c.LaneKind() == fastpay.SubBlockLane {
		doc.Home = new(d.name(c, tx.Home(c)))
	}
	if asset, ok := d.file.AssetByAddress(env.Asset); ok {
		doc.Symbol, doc.Decimals = &asset.Symbol, &asset.Decimals
	}
	doc.Stage = OrNull(string(rec.Stage))
	doc.Guarantee, doc.Why = guarantee(c, rec.Stage, rec.Evidence)
	deadline, complete := rec.Deadline, rec.DeadlineComplete
	if deadline == 0 {
		deadline, complete = min(env.ValidBefore, d.rules.End(c)), rec.Stage.Terminal() || rec.Stage.Executed()
	}
	doc.Deadline, doc.DeadlineComplete = strconv.FormatUint(deadline, 10), complete
	switch {
	case rec.Stage == fastpay.StageRejected && rec.QC != nil:
		doc.Why = fmt.Sprintf("it outlives the epoch of its committee, which ends at chain time %d: no honest validator has voted for it", d.rules.End(c))
	case rec.Overdue:
		doc.Guarantee, doc.Why = "none", "its deadline has passed, and no block has executed it"
	}
	if e := rec.Evidence; e != nil {
		doc.StageEvidence = stageEvidence(e)
		if e.ChainTx != (common.Hash{}) {
			doc.IncludedHeight, doc.ChainTxHash = Decimal(e.Block.Number), new(e.ChainTx.Hex())
		}
	}
	doc.Timeline = d.timeline(t.Events, c)
	if !t.QC.IsZero() {
		doc.HeightAtQC = Decimal(t.HeightAtQC)
	}
	if !t.QC.IsZero() && !t.FirstSeen.IsZero() {
		doc.LatencyMicros = Decimal(uint64(t.QC.Sub(t.FirstSeen).Microseconds()))
	}
	if lead, known := t.Lead(); known {
		doc.LeadMicros = new(strconv.FormatInt(lead.Microseconds(), 10))
	}
	for _, cert := range rec.Certificates {
		weight := c.Weight(cert.Signer())
		doc.Votes = append(doc.Votes, Vote{
			Validator: d.name(c, cert.Signer()), Index: cert.Signer(), Weight: weight, SeenMicros: microsOrNull(t.Votes[cert.Signer()]),
		})
		doc.Weight += weight
	}
	if rec.QC != nil {
		for _, cert := range rec.QC.Certificates() {
			doc.Signers = append(doc.Signers, d.name(c, cert.Signer()))
		}
	}
	for signer, reject := range rec.Rejects {
		if !slices.ContainsFunc(rec.Certificates, func(c *fastpay.Certificate) bool { return c.Signer() == signer }) {
			doc.Waiting = append(doc.Waiting, WaitingFor{
				Validator: d.name(c, signer), Code: new(string(reject.Code)), Problem: new(reject.Text),
			})
		}
	}
	return doc
}

func (d *Describer) timeline(events []replica.Event, c *fastpay.Committee) []Event {
	out := []Event{}
	for _, e := range events {
		doc := Event{Event: e.Kind, Micros: microsOrNull(e.At)}
		if !e.At.IsZero() {
			doc.Height = Decimal(e.Height)
		}
		if e.Kind == replica.EventVote {
			doc.Validator = new(d.name(c, e.Signer))
		}
		out = append(out, doc)
	}
	return out
}

// explainWaiting adds the validators that have neither voted nor refused, with the reason if it is known.
func (d *Describer) explainWaiting(doc *Payment, c *fastpay.Committee) {
	for _, m := range d.node.Members(c.ID()) {
		name := d.name(c, m.Index)
		if slices.ContainsFunc(doc.Votes, func(v Vote) bool { return v.Validator == name }) ||
			slices.ContainsFunc(doc.Waiting, func(w WaitingFor) bool { return w.Validator == name }) {
			continue
		}
		problem := "no vote yet"
		if text := unreachedReason(&m); text != "" {
			problem = "not reached: " + text
		}
		doc.Waiting = append(doc.Waiting, WaitingFor{Validator: name, Problem: &problem})
	}
	slices.SortFunc(doc.Waiting, func(a, b WaitingFor) int { return strings.Compare(a.Validator, b.Validator) })
}

func stageEvidence(e *fastpay.StageEvidence) *StageEvidence {
	var claimant, receipt *string
	if e.Cause == fastpay.CauseReceivePolicy {
		claimant, receipt = new(e.Claimant.Hex()), new(hexutil.Encode([]byte(e.Receipt)))
	}
	return &StageEvidence{
		Cause: string(e.Cause), Block: strconv.FormatUint(e.Block.Number, 10), BlockHash: e.Block.Hash.Hex(),
		BlockTime: strconv.FormatUint(e.Block.Time, 10), ChainTxHash: hashOrNull(e.ChainTx), OutflowTxHash: hashOrNull(e.Outflow), Parent: hashOrNull(e.Parent),
		Claimant: claimant, Receipt: receipt,
	}
}

// guarantee returns a stage's guarantee and its explanation. e is nil if the chain has no outcome yet.
func guarantee(c *fastpay.Committee, stage fastpay.Stage, e *fastpay.StageEvidence) (word, why string) {
	word, why = c.GuaranteeOf(stage)
	if !stage.BadEnd() || e == nil {
		return word, why
	}
	switch e.Cause {
	case fastpay.CauseUnused:
		if e.Parent != (fastpay.ID{}) {
			return word, fmt.Sprintf("its deadline has passed: payment %s, which precedes it in its lane, had expired by block %d", e.Parent, e.Block.Number)
		}
		return word, fmt.Sprintf("it expired before a block executed it: its slot was still unused when block %d reached its valid_before", e.Block.Number)
	case fastpay.CauseBeforeParent:
		return word, fmt.Sprintf("the chain executed it without effect, in transaction %s: payment %s, which it depends on, had not executed yet", e.ChainTx, e.Parent)
	case fastpay.CauseReverted:
		return word, fmt.Sprintf("the chain executed it without effect, in transaction %s: the issuer forbids the transfer, or the payer no longer had the money", e.ChainTx)
	case fastpay.CauseOutOfGas:
		return word, fmt.Sprintf("the chain executed it without effect, in transaction %s: it ran out of gas, which can happen if the payee refuses it", e.ChainTx)
	case fastpay.CauseReceivePolicy:
		return word, fmt.Sprintf("the payee's receive policy refused it, in transaction %s: the chain's guard holds the money, and only %s can claim it", e.ChainTx, e.Claimant)
	case fastpay.CauseOutflow:
		return word, fmt.Sprintf("the chain executed it without effect, in transaction %s: transaction %s had moved money out of the payer's account", e.ChainTx, e.Outflow)
	case fastpay.CauseRedirected:
		return word, fmt.Sprintf("transaction %s carries its id but made a different transfer", e.ChainTx)
	default:
		return word, fmt.Sprintf("transaction %s used its slot on the chain", e.ChainTx)
	}
}

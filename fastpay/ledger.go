package fastpay

import (
	"errors"
	"math"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// Ledger decides which payments one party may promise: a validator promises by voting, and a payer by signing. It
// covers that party's promises for one committee, and reads everything else from a Board and a Snapshot (section 4). It
// does no I/O: the caller must persist a promise before publishing it. Not safe for concurrent use.
type Ledger struct {
	board     *Board
	committee *Committee
	newest    uint64 // see [Ledger.AsOf]
}

// Promise is a payment that this party has signed or voted for. For a validator it is the vote record of section 4.4.
type Promise struct {
	Tx     *Tx
	Height uint64 // of the block at which the decision was made
	// Credits is the length of the longest chain of pending credits that the payment or its pending predecessors may
	// spend. Only [Ledger.Decide] sets it.
	Credits int
	// QCs are the QCs that the decision relied on. Only stored records contain them; see [Rules.ParsePromise].
	// [Ledger.Decide] leaves them out, because a caller that stores evidence before the promises that rely on it
	// already has each QC.
	QCs []*QC
}

// NewLedger returns the ledger of one party for a committee.
func NewLedger(board *Board, committee *Committee) *Ledger {
	return &Ledger{board, committee, math.MaxUint64}
}

// AsOf returns a ledger whose plans and funds omit the uncited credits that the Board received after the given
// [Board.Version]. Each new payer requires a read of the chain, so without this limit a steady stream of them can keep a
// caller answering a [NeedError] forever.
func (l *Ledger) AsOf(version uint64) *Ledger { return &Ledger{l.board, l.committee, version} }

// Committee returns the committee whose payments the ledger decides.
func (l *Ledger) Committee() *Committee { return l.committee }

// Promised returns this party's promise for a payment.
func (l *Ledger) Promised(id ID) (*Promise, bool) {
	rec, ok := l.board.records[id]
	if !ok || rec.promise == nil {
		return nil, false
	}
	return rec.promise, true
}

// Record stores a promise, either new or loaded from disk, and protects its payment and QCs from eviction.
func (l *Ledger) Record(p *Promise) {
	rec, _ := l.board.addTx(p.Tx, true)
	if rec.promise != nil {
		return
	}
	l.board.setPromise(rec, p)
	if l.board.logging {
		l.board.log = appendPromise(l.board.log, p)
	}
	for _, qc := range p.QCs {
		// The only error is ErrKnown, and any QC of the payment serves equally well.
		_ = l.board.AddQC(qc)
	}
}

func (b *Board) setPromise(rec *record, p *Promise) {
	rec.promise, rec.lane.promisedFrom = p, min(rec.lane.promisedFrom, p.Tx.env.Seq)
	b.pin(rec)
}

// Forget drops the promises for slots that a finalized block has used, because no rule needs them any more. It returns
// the number dropped.
func (l *Ledger) Forget(laneID common.Hash, finalizedNonce uint64) int {
	lane := l.board.lanes[laneID]
	if lane == nil {
		return 0
	}
	dropped, next := 0, max(lane.promisedFrom, finalizedNonce)
	first, _ := lane.find(lane.promisedFrom)
	end, _ := lane.find(next)
	for _, slot := range lane.slots[first:end] {
		for _, rec := range slot.records {
			switch {
			case rec.promise == nil:
			case rec.committee == l.committee:
				rec.promise = nil
				dropped++
			default:
				next = min(next, slot.seq)
			}
		}
	}
	lane.promisedFrom = next
	return dropped
}

// Lanes returns the ids of the lanes that have promises. Its cost is linear in the stored payments that are promised,
// certified or final.
func (l *Ledger) Lanes() []common.Hash {
	var ids []common.Hash
	seen := make(map[common.Hash]bool)
	for _, list := range []*recordList{&l.board.kept, &l.board.retired, &l.board.settled} {
		list.each(func(rec *record) bool {
			if rec.promise != nil && rec.committee == l.committee && !seen[rec.tx.lane] {
				seen[rec.tx.lane] = true
				ids = append(ids, rec.tx.lane)
			}
			return true
		})
	}
	return ids
}

// Decide applies the voting rules of section 4.2 to a payment. now is the caller's chain time: the time of the
// snapshot's block plus the seconds since the caller first saw that block.
//
// It returns the promise to persist, or the recorded one if the payment is already promised. Otherwise it returns a
// [NeedError] if the snapshot lacks state, or an error that wraps a [Code]. A refusal is retryable if a later block or
// more evidence can change the decision; other refusals are permanent.
func (l *Ledger) Decide(tx *Tx, snap *Snapshot, now uint64) (*Promise, error) {
	if p, ok := l.Promised(tx.id); ok {
		return p, nil // rule 1, regardless of time, generation or committee
	}
	if err := l.checkCommittee(tx, snap); err != nil {
		return nil, err
	}
	e := newEvaluation(l.board, l.committee, snap)
	account, ok := snap.Account(tx.lane)
	if !ok {
		return nil, e.collectNeeds(tx)
	}
	if tx.env.Seq < account.Nonce {
		return nil, refuse(NonceSeqTooLow, "seq %d is already used on the chain: the lane's nonce is %d at block %d", tx.env.Seq, account.Nonce, snap.block.Number)
	}
	lane := l.board.lanes[tx.lane]
	if lane == nil {
		lane = &laneRecords{lane: tx.Lane(), id: tx.lane}
	}
	v := lane.viewAt(snap, account.Nonce)
	if err := l.checkGeneration(tx, v, account); err != nil {
		return nil, err
	}
	if err := l.checkSlot(tx, lane); err != nil {
		return nil, err
	}
	if r, err := l.board.remnant(lane); err != nil {
		return nil, err
	} else if r.bars(l.committee, tx.env.Seq, tx.env.Restart) {
		return nil, refuse(Equivocation, "seq %d was promised to a payment that has expired: restart must be at least %d", tx.env.Seq, r.Until)
	}
	below, err := e.checkPrefix(tx, lane, account)
	if err != nil {
		return nil, err
	}
	if err := l.checkTimes(tx, lane, v, below, snap, now); err != nil {
		return nil, err
	}
	if account.Exiting {
		return nil, errExiting
	}
	if l.board.Penniless(tx, snap) {
		if _, err := e.checkFunds(tx, lane, below, account); err != nil {
			return nil, err // without reading its policy
		}
	}
	// This comes last so that a payment which the rules above refuse causes no calls to the chain node.
	if err := e.collectNeeds(tx); err != nil {
		return nil, err
	}
	if refusal, _ := e.policy(tx); refusal != nil && l.committee.traits.policyFirst {
		return nil, policyError(refusal) // an underfunded vault voids the credits too, and the shortfall would hide the reason
	}
	credits, err := e.checkFunds(tx, lane, below, account)
	if err != nil {
		return nil, err
	}
	if err := e.checkPolicy(tx); err != nil {
		return nil, err
	}
	if err := l.checkFee(tx, snap); err != nil {
		return nil, err
	}
	return &Promise{Tx: tx, Height: snap.block.Number, Credits: credits}, nil
}

var errExiting = refuse(InsufficientFunds, "the account has a pending exit: complete it and deposit again before paying")

// checkCommittee applies rule 2.
func (l *Ledger) checkCommittee(tx *Tx, snap *Snapshot) error {
	c := l.committee
	switch {
	case tx.env.CommitteeID != c.ID():
		return refuse(WrongCommittee, "payment is for committee %s, but the active committee is %s (epoch %d)", short(tx.env.CommitteeID), short(c.ID()), c.Epoch())
	case snap.block.Time < c.Start():
		return Errorf("%w: epoch %d starts at %v (now %d)", TemporaryUnavailable, c.Epoch(), ChainTime("start", c.Start()), ChainTime("now", snap.block.Time))
	case tx.env.ValidBefore > l.board.rules.End(c):
		return refuse(WrongCommittee, "valid_before %d outlives the committee, which ends at %d", tx.env.ValidBefore, l.board.rules.End(c))
	case tx.env.Restart > snap.block.Time:
		return refuse(TemporaryUnavailable, "restart %d is after the finalized time %d", tx.env.Restart, snap.block.Time)
	}
	return nil
}

// conflict refuses a payment because of another payment at the given slot of its lane. If that slot is lower, a block
// that this party has not seen may have resolved the conflict, so the refusal is retryable, like one for an unknown
// predecessor.
func conflict(tx *Tx, slot uint64, format string, args ...any) error {
	if slot < tx.env.Seq {
		return refuse(NonceSeqTooHigh, format, args...)
	}
	return refuse(Equivocation, format, args...)
}

// checkGeneration applies rule 3 and section 4.5.
func (l *Ledger) checkGeneration(tx *Tx, v *laneView, account Account) error {
	r := tx.env.Restart
	var refusal error // a permanent refusal wins, regardless of the order in which evidence arrived
	for i := range v.generations {
		g := &v.generations[i]
		if g.committee != l.committee {
			continue
		}
		if old := &g.last.tx.env; g.restart < r && old.ValidBefore > r && (refusal == nil || old.Seq >= tx.env.Seq) {
			refusal = conflict(tx, old.Seq, "restart %d cannot void payment %s at seq %d, which is valid until %d", r, short(g.last.tx.id), old.Seq, old.ValidBefore)
		}
	}
	if refusal != nil {
		return refusal
	}
	if tx.env.Seq != account.Nonce || opensGeneration(tx) {
		return nil
	}
	if account.Nonce == 0 {
		if r != 0 {
			return refuse(Equivocation, "restart is %d at the lane's genesis: must be 0", r)
		}
		return nil
	}
	if g, known := l.board.generationOf(account.Tip, tx.lane, account.Nonce-1); known && g != r {
		return refuse(Equivocation, "restart is %d, but the executed predecessor has %d", r, g)
	}
	return nil
}

// opensGeneration reports whether the payment's prev is a restart (section 4.5).
func opensGeneration(tx *Tx) bool {
	return tx.env.Restart > 0 && tx.env.Prev == tx.Lane().Restart(tx.env.Seq, tx.env.Restart)
}

// checkSlot applies rule 4, and section 4.5 to a payment that opens a generation.
func (l *Ledger) checkSlot(tx *Tx, lane *laneRecords) error {
	mine := func(rec *record) bool { return rec.protected() && rec.committee == l.committee && rec.tx.id != tx.id }
	for _, other := range lane.at(tx.env.Seq) {
		if mine(other) && other.tx.env.Restart >= tx.env.Restart {
			return refuse(Equivocation, "seq %d is promised to payment %s", tx.env.Seq, short(other.tx.id))
		}
	}
	if !opensGeneration(tx) {
		return nil
	}
	first, _ := lane.find(tx.env.Seq)
	for _, s := range lane.slots[first:] {
		for _, old := range s.records {
			if mine(old) && old.tx.env.ValidBefore > tx.env.Restart {
				return refuse(Equivocation, "restart %d is before payment %s at seq %d expires at %d", tx.env.Restart, short(old.tx.id), s.seq, old.tx.env.ValidBefore)
			}
		}
	}
	return nil
}

// checkPrefix applies rule 5. It returns the path of the payment's predecessor, or nil if the chain has executed the
// predecessor.
func (e *evaluation) checkPrefix(tx *Tx, lane *laneRecords, account Account) (*pathState, error) {
	k := tx.env.Seq
	if k == account.Nonce {
		if tx.env.Prev != account.Tip && !opensGeneration(tx) {
			return nil, refuse(Equivocation, "prev is %s, but the chain has %s before seq %d", short(tx.env.Prev), short(account.Tip), k)
		}
		return nil, nil
	}
	at := lane.position(k-1, tx.env.Restart, e.committee)
	switch {
	case at == nil:
		return nil, refuse(NonceSeqTooHigh, "the payment at seq %d is not known here, or two payments are certified for it and a block has yet to execute one", k-1)
	case at.tx.env.Restart != tx.env.Restart:
		return nil, refuse(NonceSeqTooHigh, "seq %d holds payment %s of generation %d, not %d", k-1, short(at.tx.id), at.tx.env.Restart, tx.env.Restart)
	case at.tx.id != tx.env.Prev:
		return nil, refuse(NonceSeqTooHigh, "prev is %s, but the payment at seq %d is %s", short(tx.env.Prev), k-1, short(at.tx.id))
	}
	s := e.pathOf(at)
	if s == nil {
		return nil, e.needs()
	}
	if !s.held {
		return nil, refuse(NonceSeqTooHigh, "the payments before %s at seq %d are not all known here", short(at.tx.id), k-1)
	}
	return s, nil
}

// checkTimes applies rule 6.
func (l *Ledger) checkTimes(tx *Tx, lane *laneRecords, v *laneView, below *pathState, snap *Snapshot, now uint64) error {
	rules := l.board.rules
	vb := tx.env.ValidBefore
	switch {
	case l.uncertified(tx, lane, v) >= MaxDepth:
		return refuse(NonceSeqTooHigh, "%d payments of the lane are waiting for a quorum, which is the limit", MaxDepth)
	case vb <= now:
		return refuse(Expired, "valid_before %d has passed: the chain time is %d", vb, now)
	case vb-now < rules.LeastLeft(l.committee, vb):
		return refuse(Expired, "only %d seconds remain until valid_before, but settlement requires %d", vb-now, rules.LeastLeft(l.committee, vb))
	case vb > snap.block.Time+rules.MaxLife():
		// Compare with the block's time, not with now: a block that this party has not seen may have chosen a
		// successor.
		return refuse(TemporaryUnavailable, "valid_before %d is more than the network's %d seconds after block %d", vb, rules.MaxLife(), snap.block.Number)
	}
	if below != nil && !hasMargin(below.expiry(), snap, now, rules, l.committee) {
		p := below.first.tx
		return refuse(TemporaryUnavailable, "earlier payment %s at seq %d expires at %d: wait until it is executed", short(p.id), p.env.Seq, p.env.ValidBefore)
	}
	return nil
}

// uncertified counts this party's promises above the highest certified slot, up to MaxDepth. They occupy consecutive
// slots.
func (l *Ledger) uncertified(tx *Tx, lane *laneRecords, v *laneView) int {
	base := v.nonce
	for i := range v.generations {
		if g := &v.generations[i]; g.committee == l.committee && g.restart >= tx.env.Restart {
			base = max(base, g.certified)
		}
	}
	open := 0
	for first, _ := lane.find(base); first < len(lane.slots) && open < MaxDepth; first++ {
		before := open
		for _, own := range lane.slots[first].records {
			if own.pinned && own.committee == l.committee && own.tx.env.Restart >= tx.env.Restart {
				open++
			}
		}
		if open == before {
			break
		}
	}
	return open
}

// hasMargin reports whether an effective expiry leaves a pending payment at least half of the minimum settlement time.
func hasMargin(expiry uint64, snap *Snapshot, now uint64, rules *Rules, c *Committee) bool {
	t := max(now, snap.block.Time)
	return expiry > t && expiry-t >= rules.LeastLeft(c, expiry)/2
}

// Needs returns the state that the snapshot lacks and that [Ledger.Decide] will need for a valid payment, or nil. It applies no
// rule, so the state can be read before the payment's predecessors are decided.
func (l *Ledger) Needs(tx *Tx, snap *Snapshot) *NeedError {
	e := newEvaluation(l.board, l.committee, snap)
	if payee, ok := errors.AsType[*NeedError](l.checkFee(tx, snap)); ok {
		e.need(payee.Lanes[0].ID(), payee.Lanes[0])
	}
	need, _ := errors.AsType[*NeedError](e.collectNeeds(tx))
	return need
}

// collectNeeds reports at once all state that the decision is sure to need and the snapshot lacks: the payment's lane,
// the lanes of its known parents, and the transfer policies. More distant dependencies appear after those are read.
func (e *evaluation) collectNeeds(tx *Tx) error {
	if _, ok := e.snap.Account(tx.lane); !ok {
		e.need(tx.lane, tx.Lane())
	}
	for _, id := range tx.env.Parents {
		if rec, ok := e.board.records[id]; ok {
			e.account(rec.lane)
		}
	}
	e.policy(tx)
	return e.needs()
}

// checkFunds applies rule 7: the available funds must cover the amount and the fee. It returns [Promise.Credits].
func (e *evaluation) checkFunds(tx *Tx, lane *laneRecords, below *pathState, account Account) (int, error) {
	s := pathState{depth: 1}
	if below != nil {
		s = *below
	}
	if len(tx.env.Parents) > 0 {
		// Evaluate the credits as if the payment were already in the lane.
		r := &record{tx: tx, committee: e.committee, lane: lane}
		for _, id := range tx.env.Parents {
			q, state := e.credit(id, r)
			if err := e.needs(); err != nil {
				return 0, err
			}
			if err := checkParent(tx, id, q, state); err != nil {
				return 0, err
			}
			if state == creditPending && !e.cited(q, r, s.branch) {
				s.count(q)
			}
		}
	}
	if s.credit != nil {
		p, expiry := s.credit.tx, s.credit.path.expiry()
		if tx.env.ValidBefore > expiry {
			return 0, refuse(TemporaryUnavailable, "payment is valid until %d, but its credit %s only until %d: shorten valid_before or wait for the block", tx.env.ValidBefore, short(p.id), expiry)
		}
	}
	if debit := tx.Debit(); !s.covers(&account.Balance, &debit) {
		funds := s.funds(account)
		return 0, e.shortfall(&funds, &debit)
	}
	return s.depth - 1, nil
}

// checkParent refuses a payment if a cited payment cannot fund it, or cannot fund it yet.
func checkParent(tx *Tx, id ID, q *record, state creditState) error {
	if state == creditUnknown {
		return refuse(MissingParentQC, "parent %s: its QC is not known here", short(id))
	}
	p := q.tx
	switch {
	case p.env.Recipient != tx.env.Sender || p.env.Asset != tx.env.Asset || p.env.ChainID != tx.env.ChainID:
		return refuse(InvalidParentQC, "parent %s does not pay %s in %s", short(id), tx.env.Sender, tx.env.Asset)
	case p.env.Payout:
		return refuse(InvalidParentQC, "parent %s is a payout, which leaves the vault", short(id))
	case state == creditForeign:
		return refuse(TemporaryUnavailable, "parent %s is pending under another committee: wait until it is executed", short(id))
	}
	return nil
}

// policy returns why the token or the recipient forbids the transfer of the amount or the fee. If the snapshot lacks
// the answer, it records the need and known is false.
func (e *evaluation) policy(tx *Tx) (refusal error, known bool) {
	refusal, known = e.transferPolicy(Transfer{tx.env.Asset, tx.env.Sender, tx.env.Recipient})
	feeRefusal, feeKnown := e.feePolicy(tx)
	if refusal == nil {
		refusal = feeRefusal
	}
	return refusal, known && feeKnown
}

// transferPolicy is like policy for a single transfer.
func (e *evaluation) transferPolicy(t Transfer) (refusal error, known bool) {
	refusal, known = e.snap.policies[t]
	if !known {
		if e.needTransfers == nil {
			e.needTransfers = make(map[Transfer]struct{})
		}
		e.needTransfers[t] = struct{}{}
	}
	return refusal, known
}

// checkPolicy applies the last part of rule 7.
func (e *evaluation) checkPolicy(tx *Tx) error {
	refusal, known := e.policy(tx)
	if !known {
		return e.needs()
	}
	return policyError(refusal)
}

// policyError wraps a refusal by the token or the payee in its reject code. It returns nil for nil.
func policyError(refusal error) error {
	switch {
	case refusal == nil:
		return nil
	case errors.Is(refusal, tx76.ErrReceivePolicy):
		return refuse(ReceivePolicy, "%v", refusal)
	case errors.Is(refusal, tx76.ErrUnbacked):
		return refuse(TemporaryUnavailable, "%v", refusal)
	case errors.Is(refusal, tx76.ErrVaultPayee):
		return refuse(NotPaymentTx, "%v", refusal)
	}
	return temporary{refuse(NotPaymentTx, "the token refuses the transfer: %v", refusal)}
}

package fastpay

import (
	"errors"
	"math/big"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// reference implements sections 4.1 to 4.5 literally: for every payment it walks the whole lane and all of its
// citations again. Every decision in the tests checks that [Ledger] agrees with it. Its rules can be switched off to
// show the loss that each prevents.
type reference struct {
	board     *Board
	committee *Committee
	ledger    *Ledger // provides the promises
	without   rule
}

// rule names a rule that can be switched off (section 9).
type rule uint8

const (
	ruleLink     rule = 1 << iota // 9c: prev names the previous position
	rulePrefix                    // 9d: the whole prefix is known
	ruleExecuted                  // 9e: an executed credit counts 0
	ruleMargin                    // 9f: pending predecessors can still execute
	ruleTogether                  // 9l: payments are voided together or not at all
	ruleLane                      // 9a: an account has one lane; the test that switches this off creates others
)

// off reports whether any of the rules is switched off.
func (l *reference) off(r rule) bool { return l.without&r != 0 }

// decide applies section 4.2 to a payment that is not promised.
func (l *reference) decide(tx *Tx, snap *Snapshot, now uint64) error {
	e := newRefEvaluation(l.board, l.committee, snap, l.without)
	if err := l.ledger.checkCommittee(tx, snap); err != nil {
		return err
	}
	account, ok := e.account(tx.Lane())
	if !ok {
		return e.collectNeeds(tx)
	}
	if tx.env.Seq < account.Nonce {
		return refuse(NonceSeqTooLow, "seq %d is already used on the chain: the lane's nonce is %d at block %d", tx.env.Seq, account.Nonce, snap.block.Number)
	}
	lane := l.view(tx.lane, account.Nonce)
	if err := l.checkGeneration(tx, lane, account); err != nil {
		return err
	}
	if err := l.checkSlot(tx, lane); err != nil {
		return err
	}
	prefix, err := l.checkPrefix(tx, lane, account)
	if err != nil {
		return err
	}
	if err := l.checkTimes(tx, lane, prefix, snap, now); err != nil {
		return err
	}
	// This comes last so that a payment which the rules above refuse causes no calls to the chain node.
	if err := e.collectNeeds(tx); err != nil {
		return err
	}
	if err := e.checkFunds(tx, prefix, account); err != nil {
		return err
	}
	if err := e.checkPolicy(tx); err != nil {
		return err
	}
	return e.checkFee(tx, l.committee.Fees())
}

// checkFee applies rule 8.
func (e *refEvaluation) checkFee(tx *Tx, fees Fees) error {
	required := fees.Base.Uint64() + fees.Surcharge.Uint64()
	if tx.env.Fee.Uint64() < required && !tx.env.Payout && (tx.env.Seq > 0 || e.committee.LaneKind() == VaultLane) {
		payee, ok := e.account(Lane{tx.env.ChainID, tx.env.Asset, tx.env.Recipient})
		if !ok {
			return e.needs()
		}
		if !payee.Balance.IsZero() || payee.Nonce > 0 {
			required = fees.Base.Uint64()
		}
	}
	if tx.env.Fee.Uint64() < required {
		return refuse(FeeTooLow, "%d are required", required)
	}
	return nil
}

// refView holds a lane's promised and certified payments from the pinned nonce N up.
type refView struct {
	nonce     uint64
	promised  []*Tx            // own promises at slots >= N
	certified []*Tx            // certified payments at slots >= N
	slots     map[uint64][]*Tx // both, by slot
	isCert    map[ID]bool
}

func (l *reference) view(laneID common.Hash, nonce uint64) *refView {
	v := &refView{nonce: nonce, slots: make(map[uint64][]*Tx), isCert: make(map[ID]bool)}
	lane := l.board.lanes[laneID]
	if lane == nil {
		return v
	}
	for _, slot := range lane.slots {
		for _, rec := range slot.records {
			promised := rec.promise != nil
			if slot.seq < nonce || rec.tx.env.CommitteeID != l.committee.ID() || !rec.certified && !promised {
				continue
			}
			v.slots[slot.seq] = append(v.slots[slot.seq], rec.tx)
			v.isCert[rec.tx.id] = rec.certified
			if rec.certified {
				v.certified = append(v.certified, rec.tx)
			}
			if promised {
				v.promised = append(v.promised, rec.tx)
			}
		}
	}
	return v
}

// position returns position(k) for k >= N among the generations from floor up: the certified payment of the highest
// generation, else the own promise of the highest generation, else nil.
func (v *refView) position(k, floor uint64) *Tx {
	var best *Tx
	tie := false
	for _, tx := range v.slots[k] {
		if tx.env.Restart < floor {
			continue
		}
		switch {
		case best == nil, v.isCert[tx.id] && !v.isCert[best.id]:
			best, tie = tx, false
		case v.isCert[tx.id] == v.isCert[best.id] && tx.env.Restart > best.env.Restart:
			best, tie = tx, false
		case v.isCert[tx.id] == v.isCert[best.id] && tx.env.Restart == best.env.Restart:
			tie = true
		}
	}
	if tie {
		return nil // the next block resolves the tie
	}
	return best
}

// checkGeneration applies rule 3 and section 4.5.
func (l *reference) checkGeneration(tx *Tx, v *refView, account Account) error {
	r := tx.env.Restart
	var refusal error // a permanent refusal wins
	for _, set := range [][]*Tx{v.promised, v.certified} {
		for _, old := range set {
			if old.env.Restart < r && old.env.ValidBefore > r && !(l.off(ruleTogether) && old.env.Seq != tx.env.Seq) && (refusal == nil || old.env.Seq >= tx.env.Seq) {
				refusal = conflict(tx, old.env.Seq, "restart %d cannot void payment %s at seq %d", r, short(old.id), old.env.Seq)
			}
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

// checkSlot applies rule 4, and section 4.5 to a payment that opens a generation.
func (l *reference) checkSlot(tx *Tx, v *refView) error {
	for _, other := range v.slots[tx.env.Seq] {
		if other.id == tx.id || other.env.Restart < tx.env.Restart {
			continue
		}
		return refuse(Equivocation, "seq %d is promised to payment %s", tx.env.Seq, short(other.id))
	}
	if !opensGeneration(tx) {
		return nil
	}
	for _, set := range [][]*Tx{v.promised, v.certified} {
		for _, old := range set {
			if old.id != tx.id && old.env.Seq >= tx.env.Seq && old.env.ValidBefore > tx.env.Restart && !(l.off(ruleTogether) && old.env.Seq != tx.env.Seq) {
				return refuse(Equivocation, "restart %d is before payment %s at seq %d expires at %d", tx.env.Restart, short(old.id), old.env.Seq, old.env.ValidBefore)
			}
		}
	}
	return nil
}

// checkPrefix applies rule 5. It returns the pending positions before the payment, ordered by slot.
func (l *reference) checkPrefix(tx *Tx, v *refView, account Account) ([]*Tx, error) {
	k := tx.env.Seq
	if k == account.Nonce {
		if tx.env.Prev != account.Tip && !opensGeneration(tx) && !l.off(ruleLink) {
			return nil, refuse(Equivocation, "prev is %s, but the chain has %s before seq %d", short(tx.env.Prev), short(account.Tip), k)
		}
		return nil, nil
	}
	var prefix []*Tx
	for j := account.Nonce; j < k; j++ { // ends at the first gap
		at := v.position(j, tx.env.Restart)
		if at == nil {
			if l.off(rulePrefix) && j != k-1 {
				continue
			}
			return nil, refuse(NonceSeqTooHigh, "the payment at seq %d is not known here", j)
		}
		if at.env.Restart != tx.env.Restart {
			return nil, refuse(NonceSeqTooHigh, "seq %d holds payment %s of generation %d, not %d", j, short(at.id), at.env.Restart, tx.env.Restart)
		}
		if n := len(prefix); j > account.Nonce && (n == 0 || at.env.Prev != prefix[n-1].id) && !l.off(ruleLink|rulePrefix) {
			return nil, refuse(NonceSeqTooHigh, "the payment below %s at seq %d is not known here", short(at.id), j)
		}
		prefix = append(prefix, at)
	}
	last := prefix[len(prefix)-1]
	switch {
	case tx.env.Prev == last.id || l.off(ruleLink):
		return prefix, nil
	default:
		return nil, refuse(NonceSeqTooHigh, "prev is %s, promised at seq %d is %s", short(tx.env.Prev), k-1, short(last.id))
	}
}

// checkTimes applies rule 6, except for the part about credits.
func (l *reference) checkTimes(tx *Tx, v *refView, prefix []*Tx, snap *Snapshot, now uint64) error {
	base := v.nonce
	for _, c := range v.certified {
		if c.env.Restart >= tx.env.Restart {
			base = max(base, c.env.Seq+1)
		}
	}
	open := 0
	for _, own := range v.promised {
		if own.env.Restart >= tx.env.Restart && own.env.Seq >= base {
			open++
		}
	}
	rules := l.board.rules
	vb := tx.env.ValidBefore
	switch {
	case open >= MaxDepth:
		return refuse(NonceSeqTooHigh, "%d payments of the lane wait for their quorum, %d may", open, MaxDepth)
	case vb <= now:
		return refuse(Expired, "valid_before %d has passed: the chain time is %d", vb, now)
	case vb-now < rules.LeastLeft(l.committee, vb):
		return refuse(Expired, "%d seconds to valid_before are too few to settle", vb-now)
	case vb > snap.block.Time+rules.MaxLife():
		return refuse(TemporaryUnavailable, "valid_before %d is more than %d seconds after the block", vb, rules.MaxLife())
	}
	for _, p := range prefix {
		if !hasMargin(p.env.ValidBefore, snap, now, rules, l.committee) && !l.off(ruleMargin) {
			return refuse(TemporaryUnavailable, "earlier payment %s at seq %d expires at %d: wait until it is executed", short(p.id), p.env.Seq, p.env.ValidBefore)
		}
	}
	return nil
}

// refEvaluation computes an account's funds at one block (section 4.3).
type refEvaluation struct {
	board     *Board
	committee *Committee
	snap      *Snapshot
	without   rule

	memo          map[ID]*credit
	needLanes     map[common.Hash]Lane
	needTransfers []Transfer
}

// credit is the evaluation of a cited payment at the block.
type credit struct {
	rec    *record
	state  creditState
	expiry uint64 // effective expiry: the earliest valid_before on its pending path
	depth  int    // longest chain of pending credits that ends here
}

func newRefEvaluation(b *Board, c *Committee, snap *Snapshot, without rule) *refEvaluation {
	return &refEvaluation{
		board: b, committee: c, snap: snap, without: without,
		memo:      make(map[ID]*credit),
		needLanes: make(map[common.Hash]Lane),
	}
}

func (e *refEvaluation) account(l Lane) (Account, bool) {
	id := l.ID()
	a, ok := e.snap.Account(id)
	if !ok {
		e.needLanes[id] = l
	}
	return a, ok
}

func (e *refEvaluation) needs() error {
	if len(e.needLanes) == 0 && e.needTransfers == nil {
		return nil
	}
	need := &NeedError{Transfers: e.needTransfers}
	for _, l := range e.needLanes {
		need.Lanes = append(need.Lanes, l)
	}
	return need
}

// collectNeeds reports at once all state that the decision is sure to need and the snapshot lacks.
func (e *refEvaluation) collectNeeds(tx *Tx) error {
	e.account(tx.Lane())
	for _, id := range tx.env.Parents {
		if rec, ok := e.board.records[id]; ok {
			e.account(rec.tx.Lane())
		}
	}
	e.policy(tx)
	return e.needs()
}

// checkFunds applies rule 7 and the part of rule 6 about credits.
func (e *refEvaluation) checkFunds(tx *Tx, prefix []*Tx, account Account) error {
	counted, rest := e.balance(append(prefix[:len(prefix):len(prefix)], tx), account)
	if err := e.needs(); err != nil {
		return err
	}
	for _, id := range tx.env.Parents {
		if err := e.checkParent(tx, e.memo[id], id); err != nil {
			return err
		}
	}
	for _, c := range counted {
		if tx.env.ValidBefore > c.expiry {
			return refuse(TemporaryUnavailable, "payment is valid until %d, but its credit %s only until %d: shorten valid_before or wait for the block", tx.env.ValidBefore, short(c.rec.tx.id), c.expiry)
		}
	}
	if rest.Sign() < 0 {
		return refuse(InsufficientFunds, "%s are missing", rest)
	}
	return nil
}

// checkParent refuses a payment if a cited payment cannot fund it, or cannot fund it yet.
func (e *refEvaluation) checkParent(tx *Tx, c *credit, id ID) error {
	if c.state == creditUnknown {
		return refuse(MissingParentQC, "parent %s: its QC is not known here", short(id))
	}
	p := c.rec.tx
	switch {
	case p.env.Recipient != tx.env.Sender || p.env.Asset != tx.env.Asset || p.env.ChainID != tx.env.ChainID:
		return refuse(InvalidParentQC, "parent %s does not pay %s in %s", short(id), tx.env.Sender, tx.env.Asset)
	case c.state == creditForeign:
		return refuse(TemporaryUnavailable, "parent %s is pending under another committee: wait until it is executed", short(id))
	}
	return nil
}

// balance computes balance − debits + credits over payments of one account: the
// pending positions of its lane, and the credits that any of them cites.
func (e *refEvaluation) balance(debits []*Tx, account Account) (counted []*credit, rest *big.Int) {
	rest = account.Balance.ToBig()
	seen := make(map[ID]bool)
	for _, d := range debits {
		rest.Sub(rest, d.env.Amount.ToBig())
		rest.Sub(rest, d.env.Fee.ToBig())
		for _, id := range d.env.Parents {
			if seen[id] {
				continue
			}
			seen[id] = true
			c := e.credit(id)
			if c.state != creditPending || c.rec.tx.env.Recipient != d.env.Sender || c.rec.tx.env.Asset != d.env.Asset {
				continue
			}
			if refusal, known := e.policy(c.rec.tx); !known || refusal != nil {
				continue
			}
			counted = append(counted, c)
			rest.Add(rest, c.rec.tx.env.Amount.ToBig())
		}
	}
	return counted, rest
}

// credit evaluates a cited payment. Payments cite by hash, so there is no cycle.
func (e *refEvaluation) credit(id ID) *credit {
	if c, ok := e.memo[id]; ok {
		return c
	}
	c := &credit{}
	e.memo[id] = c
	c.state = e.evaluate(c, id)
	return c
}

func (e *refEvaluation) evaluate(c *credit, id ID) creditState {
	rec, ok := e.board.records[id]
	if !ok {
		return creditUnknown
	}
	c.rec = rec
	p := rec.tx
	account, ok := e.account(p.Lane())
	if !ok {
		return creditUnread
	}
	switch {
	case p.env.Seq < account.Nonce && rec.proved() && e.without&ruleExecuted != 0:
		c.expiry = p.env.ValidBefore
		return creditPending
	case p.env.Seq < account.Nonce:
		return creditExecuted
	case p.env.CommitteeID != e.committee.ID():
		return creditForeign
	case !rec.proved():
		return creditUnknown
	}
	path, linked := e.pendingPath(rec, account)
	c.expiry = p.env.ValidBefore
	for _, t := range path {
		c.expiry = min(c.expiry, t.env.ValidBefore)
	}
	if e.snap.block.Time >= c.expiry {
		return creditExpired
	}
	if !linked {
		return creditUncovered
	}
	credits, rest := e.balance(path, account)
	c.depth = 1
	for _, cited := range credits {
		c.depth = max(c.depth, cited.depth+1)
	}
	if rest.Sign() < 0 || c.depth > MaxDepth {
		return creditUncovered
	}
	return creditPending
}

// pendingPath follows prev from a payment down to the lane's nonce. It returns the payments from the bottom up, and
// whether the lowest one follows the chain's last position, the lane's genesis or a restart.
func (e *refEvaluation) pendingPath(rec *record, account Account) (path []*Tx, linked bool) {
	lane := rec.lane
	for at := rec; ; {
		path = append(path, at.tx)
		if at.tx.env.Seq == account.Nonce {
			env := &at.tx.env
			restart := env.Restart > 0 && env.Prev == lane.lane.Restart(env.Seq, env.Restart)
			linked = env.Prev == account.Tip || restart
			break
		}
		below := lane.predecessor(at)
		if below == nil {
			break
		}
		at = below
	}
	for i, j := 0, len(path)-1; i < j; i, j = i+1, j-1 {
		path[i], path[j] = path[j], path[i]
	}
	return path, linked
}

// policy returns why the token forbids the transfer, or records that the answer is needed.
func (e *refEvaluation) policy(tx *Tx) (refusal error, known bool) {
	transfers := []Transfer{{tx.env.Asset, tx.env.Sender, tx.env.Recipient}}
	if sponsor := e.committee.FeeRecipient(tx.Lane()); sponsor != (common.Address{}) && !tx.env.Fee.IsZero() {
		transfers = append(transfers, Transfer{tx.env.Asset, tx.env.Sender, sponsor})
	}
	known = true
	for i, t := range transfers {
		err, read := e.snap.policies[t]
		if !read {
			e.needTransfers, known = append(e.needTransfers, t), false
		}
		if refusal == nil && (i == 0 || !errors.Is(err, tx76.ErrReceivePolicy)) {
			refusal = err
		}
	}
	return refusal, known
}

// checkPolicy applies the last part of rule 7.
func (e *refEvaluation) checkPolicy(tx *Tx) error {
	refusal, known := e.policy(tx)
	if !known {
		return e.needs()
	}
	return policyError(refusal)
}

// agrees reports whether a decision matches the reference's. The ledger examines only one payment per generation, so
// its refusal may be temporary where the reference's is permanent.
func agrees(decision, reference error) bool {
	var a, b *NeedError
	if errors.As(decision, &a) || errors.As(reference, &b) {
		return errors.As(decision, &a) && errors.As(reference, &b)
	}
	if errors.Is(reference, Equivocation) && errors.Is(decision, NonceSeqTooHigh) {
		return true
	}
	return (decision == nil) == (reference == nil) && Classify(decision) == Classify(reference)
}

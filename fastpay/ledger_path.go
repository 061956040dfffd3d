package fastpay

import (
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// pathState sums up a path at one block: the payments of a lane from its nonce up to and including one payment (section
// 4.3). Each is computed from its predecessor's, so the cost of a decision does not depend on the number of pending
// payments.
type pathState struct {
	snap  uint64 // id of the snapshot that it was computed for
	forks uint64 // see pathCache
	rev   uint64
	// stable is set if no further evidence can change the state at this block.
	stable bool

	linked bool        // the path starts from the chain's last position, the genesis or a restart
	held   bool        // each payment of the path is the position at its slot (section 4.1)
	depth  int         // length of the longest chain of pending credits that ends here
	out    uint256.Int // debits of the path
	in     uint256.Int // credits that count for the path
	first  *record     // the payment of the path that expires first
	credit *record     // the counted credit that expires first; nil if there is none

	branch *branch
	above  *record // the first payment that extended this path
}

// expiry returns the effective expiry: the earliest valid_before on the path.
func (s *pathState) expiry() uint64 { return s.first.tx.env.ValidBefore }

// covers reports whether the balance and the credits cover all debits plus amount.
func (s *pathState) covers(balance, amount *uint256.Int) bool {
	have, over := new(uint256.Int).AddOverflow(balance, &s.in)
	return over || !have.Lt(new(uint256.Int).Add(&s.out, amount))
}

// branch is a run of consecutive payments in a lane. A second successor of a payment starts a new branch.
type branch struct {
	from  uint64
	below *branch
}

// pathCache tracks which cached path states are valid. A state that is not stable records the evidence that it waits
// for, and all such states become invalid when any of that evidence arrives.
type pathCache struct {
	snap    uint64          // id of the snapshot that was last evaluated
	rev     uint64          // counts arrivals of awaited evidence
	forks   uint64          // counts the times that a slot got a further candidate for its position
	awaited map[ID]struct{} // unknown payments
	// finalized are the final payments that still have a path state. The snapshot may be of an earlier block, at which
	// they are pending.
	finalized []*record
}

// reset switches to another snapshot, which invalidates all path states.
func (s *pathCache) reset(snap uint64) {
	s.snap = snap
	s.rev++
	clear(s.awaited)
	for _, rec := range s.finalized {
		rec.path, rec.citers = nil, nil
	}
	clear(s.finalized)
	s.finalized = s.finalized[:0]
}

// arrived records that a payment was added to the Board.
func (s *pathCache) arrived(id ID) {
	if _, awaited := s.awaited[id]; awaited {
		delete(s.awaited, id)
		s.rev++
	}
}

// resolved records that a payment became promised or certified, or got a QC.
func (s *pathCache) resolved(rec *record) {
	if rec.awaited {
		rec.awaited = false
		s.rev++
	}
}

// noteProtected updates the caches after a payment became promised or certified, and thus a candidate for its slot's
// position.
func (b *Board) noteProtected(rec *record) {
	b.paths.resolved(rec)
	for _, other := range rec.contenders() {
		if other != rec && other.protected() {
			b.paths.forks++
		}
	}
	rec.lane.view.note(rec)
	if rec.lane.expired(rec.tx) {
		b.raiseQuestion(rec.lane) // the answer retires it
	}
}

// citers lists the payments that were the first on their branch to cite a credit.
type citers struct {
	snap uint64
	by   []*record
}

// evaluation computes the funds of accounts at one block (section 4.3). The result is a pure function of the block and
// the evidence, never a running counter. It also collects the state that the snapshot lacks.
type evaluation struct {
	board     *Board
	committee *Committee
	snap      *Snapshot

	needLanes     map[common.Hash]Lane
	needTransfers map[Transfer]struct{}
}

func newEvaluation(b *Board, c *Committee, snap *Snapshot) *evaluation {
	if b.paths.snap != snap.id {
		b.paths.reset(snap.id)
	}
	return &evaluation{board: b, committee: c, snap: snap}
}

// account reads a lane from the snapshot, or records that it is needed.
func (e *evaluation) account(l *laneRecords) (Account, bool) {
	a, ok := e.snap.Account(l.id)
	if !ok {
		e.need(l.id, l.lane)
	}
	return a, ok
}

func (e *evaluation) need(id common.Hash, l Lane) {
	if e.needLanes == nil {
		e.needLanes = make(map[common.Hash]Lane)
	}
	e.needLanes[id] = l
}

// needs returns a [NeedError] for the missing state, or nil.
func (e *evaluation) needs() error {
	if len(e.needLanes)+len(e.needTransfers) == 0 {
		return nil
	}
	need := &NeedError{Transfers: slices.Collect(maps.Keys(e.needTransfers))}
	for _, l := range e.needLanes {
		need.Lanes = append(need.Lanes, l)
	}
	return need
}

func (e *evaluation) isCurrent(s *pathState) bool {
	return s != nil && s.snap == e.snap.id && s.forks == e.board.paths.forks &&
		(s.stable || s.rev == e.board.paths.rev+e.snap.filled)
}

// pathOf returns the path state of a payment that the chain has not executed, or nil if the snapshot lacks state.
func (e *evaluation) pathOf(rec *record) *pathState {
	todo := []*record{rec}
	for len(todo) > 0 {
		r := todo[len(todo)-1]
		if e.isCurrent(r.path) {
			todo = todo[:len(todo)-1]
			continue
		}
		account, ok := e.account(r.lane)
		if !ok {
			return nil
		}
		before := len(todo)
		if r.tx.env.Seq > account.Nonce {
			if below := r.lane.predecessor(r); below != nil && !e.isCurrent(below.path) {
				todo = append(todo, below)
			}
		}
		for _, id := range r.tx.env.Parents {
			if q := e.board.records[id]; q != nil && e.precheck(q, r) == creditPending && !e.isCurrent(q.path) {
				todo = append(todo, q)
			}
		}
		if len(todo) > before {
			continue // compute the dependencies first
		}
		if len(e.needLanes) > 0 {
			return nil
		}
		s := e.extend(r, account)
		if s == nil {
			return nil
		}
		if r.final && r.path == nil {
			e.board.paths.finalized = append(e.board.paths.finalized, r)
		}
		r.path = s
	}
	return rec.path
}

// extend computes a payment's path state from those of its predecessor and its credits. It returns nil if the snapshot
// lacks state for a credit. Otherwise a later decision would reuse the incomplete result and never request the missing
// state.
func (e *evaluation) extend(r *record, account Account) *pathState {
	b, env := e.board, &r.tx.env
	s := &pathState{snap: e.snap.id, forks: b.paths.forks, rev: b.paths.rev + e.snap.filled, stable: true, depth: 1, first: r}
	if env.Seq == account.Nonce {
		s.linked = env.Prev == account.Tip || opensGeneration(r.tx)
		s.held = true
		s.branch = &branch{from: env.Seq}
	} else if below := r.lane.predecessor(r); below == nil {
		s.stable = false
		b.paths.awaited[env.Prev] = struct{}{}
		s.branch = &branch{from: env.Seq}
	} else {
		p := below.path
		s.linked, s.held, s.stable, s.depth = p.linked, p.held, p.stable, p.depth
		s.in, s.out, s.credit = p.in, p.out, p.credit
		if p.expiry() <= env.ValidBefore {
			s.first = p.first
		}
		if p.above == nil || p.above == r {
			p.above, s.branch = r, p.branch
		} else {
			s.branch = &branch{from: env.Seq, below: p.branch}
		}
	}
	s.out.Add(&s.out, new(env.Debit()))
	if !r.protected() {
		s.held, s.stable, r.awaited = false, false, true
	}
	s.held = s.held && r.lane.position(env.Seq, env.Restart, e.committee) == r
	unread := false
	for _, id := range env.Parents {
		unread = e.cite(s, r, id) == creditUnread || unread
	}
	if unread {
		return nil
	}
	return s
}

// cite adds a cited credit to a path, unless the path already counts it. It returns the credit's state.
func (e *evaluation) cite(s *pathState, r *record, id ID) creditState {
	q, state := e.credit(id, r)
	if state.open() {
		s.stable = false
	}
	if state != creditPending || e.cited(q, r, s.branch) {
		return state
	}
	if !slices.Contains(q.citers.by, r) {
		q.citers.by = append(q.citers.by, r)
	}
	s.count(q)
	return state
}

func (s *pathState) count(q *record) {
	s.in.Add(&s.in, &q.tx.env.Amount)
	s.depth = max(s.depth, q.path.depth+1)
	if s.credit == nil || q.path.expiry() < s.credit.path.expiry() {
		s.credit = q
	}
}

// cited reports whether a payment before r on the given branch cites the credit q.
func (e *evaluation) cited(q, r *record, on *branch) bool {
	if q.citers == nil || q.citers.snap != e.snap.id {
		q.citers = &citers{snap: e.snap.id}
	}
	for _, c := range q.citers.by {
		if c != r && c.lane == r.lane && c.path != nil && on.has(c, r.tx.env.Seq) {
			return true
		}
	}
	return false
}

// has reports whether payment c is on the branch or one that it forked from, at a slot below seq.
func (b *branch) has(c *record, seq uint64) bool {
	for ; b != nil; b = b.below {
		if c.path.branch == b && c.tx.env.Seq < seq {
			return true
		}
		seq = min(seq, b.from)
	}
	return false
}

// creditState classifies a cited payment.
type creditState uint8

const (
	creditUnread     creditState = iota // the snapshot lacks its lane or its transfer policy
	creditUnknown                       // the payment or its QC is unknown
	creditExecuted                      // it is already in the balance
	creditForeign                       // it belongs to another committee
	creditMismatched                    // it does not pay into the citing account
	creditRefused                       // its token or its payee refuses it
	creditExpired                       // it or a predecessor has expired
	creditUncovered                     // its path is broken or not funded
	creditUndecided                     // its path seems broken or not funded, but evidence is missing
	creditPending                       // it counts in full
)

// open reports whether further evidence can make the credit count.
func (s creditState) open() bool {
	return s == creditUnknown || s == creditUndecided
}

// credit evaluates a payment that r cites. Payments cite by hash, so the recursion has no cycles.
func (e *evaluation) credit(id ID, r *record) (*record, creditState) {
	q := e.board.records[id]
	if q == nil {
		e.board.paths.awaited[id] = struct{}{}
		return nil, creditUnknown
	}
	if state := e.precheck(q, r); state != creditPending {
		return q, state
	}
	s := e.pathOf(q)
	if s == nil {
		return q, creditUnread
	}
	account, _ := e.account(q.lane) // pathOf has read it
	switch {
	case e.snap.block.Time >= s.expiry():
		return q, creditExpired
	case s.linked && s.covers(&account.Balance, new(uint256.Int)) && s.depth <= MaxDepth:
		return q, e.checkCreditPolicy(q)
	case s.stable:
		return q, creditUncovered
	}
	return q, creditUndecided
}

// checkCreditPolicy evaluates whether the chain will let a credit reach its payee.
func (e *evaluation) checkCreditPolicy(q *record) creditState {
	switch refusal, known := e.policy(q.tx); {
	case !known:
		return creditUnread
	case refusal != nil:
		return creditRefused
	}
	return creditPending
}

// precheck applies the checks that need no path state. The credit can count only if it returns creditPending.
func (e *evaluation) precheck(q, r *record) creditState {
	account, ok := e.account(q.lane)
	env := &q.tx.env
	switch {
	case !ok:
		return creditUnread
	case env.Seq < account.Nonce:
		return creditExecuted
	case q.committee != e.committee:
		return creditForeign
	case !q.proved():
		q.awaited = true
		return creditUnknown
	case e.snap.block.Time >= env.ValidBefore:
		return creditExpired
	case env.Recipient != r.tx.env.Sender || env.Asset != r.tx.env.Asset || env.Payout:
		return creditMismatched
	}
	return creditPending
}

package fastpay

import (
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// standing is what a payment's lane comes to at one block, from the lane's nonce up to and
// with the payment (section 4.3). Each follows from that of the payment below it, so that a
// decision costs the same however many payments wait for a block.
type pathState struct {
	snap  uint64 // the snapshot it is of
	forks uint64 // see standings
	rev   uint64
	// settled: no further evidence can change it at this block.
	stable bool

	linked bool        // the path ends on exactly what the chain has there, on the genesis or on a restart
	held   bool        // each payment of the path is the position at its slot (section 4.1)
	depth  int         // longest chain of pending credits that ends here
	out    uint256.Int // debits of the path
	in     uint256.Int // credits that count on it
	first  *record     // of the path, the one that expires first
	credit *record     // of the credits that count, the one whose expiry comes first; nil if there are none

	branch *branch
	above  *record // the first payment that was put on this one
}

// expiry is the effective expiry: the least valid_before on the path.
func (s *pathState) expiry() uint64 { return s.first.tx.env.ValidBefore }

// covers reports whether a balance and the credits pay for all debits and amount more.
func (s *pathState) covers(balance, amount *uint256.Int) bool {
	have, over := new(uint256.Int).AddOverflow(balance, &s.in)
	return over || !have.Lt(new(uint256.Int).Add(&s.out, amount))
}

// branch is a run of payments of a lane, each on the one before. A payment on one that
// has another already begins a branch.
type branch struct {
	from  uint64
	below *branch
}

// standings says which standings hold. One that may change with further evidence names what
// it waits for, and none of those holds any more when some of it comes.
type pathCache struct {
	snap    uint64          // the snapshot that was asked about last
	rev     uint64          // counts what was awaited and has come
	forks   uint64          // counts slots that got another candidate for their position
	awaited map[ID]struct{} // payments that are not held
	// over are payments that the chain has finished and that have a standing: the snapshot
	// may be of a block before, where they count.
	finalized []*record
}

// ask turns to another snapshot, to which no standing applies.
func (s *pathCache) reset(snap uint64) {
	s.snap = snap
	s.rev++
	clear(s.awaited)
	for _, rec := range s.finalized {
		rec.path, rec.citers = nil, citers{}
	}
	clear(s.finalized)
	s.finalized = s.finalized[:0]
}

// arrived notes that a payment has come.
func (s *pathCache) arrived(id ID) {
	if _, awaited := s.awaited[id]; awaited {
		delete(s.awaited, id)
		s.rev++
	}
}

// resolved notes that a payment is promised or certified, or has a QC.
func (s *pathCache) resolved(rec *record) {
	if rec.awaited {
		rec.awaited = false
		s.rev++
	}
}

// hold follows up that a payment has become a candidate for the position of its slot: it is
// promised or certified.
func (b *Board) noteProtected(rec *record) {
	b.paths.resolved(rec)
	for _, other := range rec.lane.at(rec.tx.env.Seq) {
		if other != rec && other.protected() {
			b.paths.forks++
		}
	}
	rec.lane.view.note(rec)
}

// citers are the payments that were the first of their branch to cite a payment.
type citers struct {
	snap uint64
	by   []*record
}

// evaluation computes what accounts may spend at one block (section 4.3): a pure function
// of the block and the evidence, never a running counter. It collects what the snapshot
// lacks.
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

// account reads a lane from the snapshot, or notes that it is needed.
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

// needs returns what was missing, or nil.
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

// holds reports whether a standing is still that of its payment.
func (e *evaluation) isCurrent(s *pathState) bool {
	return s != nil && s.snap == e.snap.id && s.forks == e.board.paths.forks &&
		(s.stable || s.rev == e.board.paths.rev+e.snap.filled)
}

// stand returns the standing of a payment that the chain has not executed. It is nil if the
// snapshot lacks something.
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
			continue // those first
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

// put computes a payment's standing from that of the payment below it and those of the
// credits that it cites. It returns nil if the snapshot lacks something: a standing without that credit
// would be reused by a later decision, which would then not ask for the missing state.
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

// cite adds a credit to the standing of a payment that cites it, unless the path has it. It returns the
// credit's state.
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

// count adds a credit.
func (s *pathState) count(q *record) {
	s.in.Add(&s.in, &q.tx.env.Amount)
	s.depth = max(s.depth, q.path.depth+1)
	if s.credit == nil || q.path.expiry() < s.credit.path.expiry() {
		s.credit = q
	}
}

// cited reports whether a payment of the path below r, on a branch, cites a credit.
func (e *evaluation) cited(q, r *record, on *branch) bool {
	if q.citers.snap != e.snap.id {
		q.citers = citers{snap: e.snap.id}
	}
	for _, c := range q.citers.by {
		if c != r && c.lane == r.lane && c.path != nil && on.has(c, r.tx.env.Seq) {
			return true
		}
	}
	return false
}

// has reports whether a payment below seq is on a branch, or below it.
func (b *branch) has(c *record, seq uint64) bool {
	for ; b != nil; b = b.below {
		if c.path.branch == b && c.tx.env.Seq < seq {
			return true
		}
		seq = min(seq, b.from)
	}
	return false
}

// creditState says what a cited payment is worth.
type creditState uint8

const (
	creditUnread     creditState = iota // the snapshot lacks its lane, or whether it can be paid
	creditUnknown                       // its FastPayTx or its QC is not held
	creditExecuted                      // the balance has it
	creditForeign                       // of another committee
	creditMismatched                    // it does not pay who cites it, or not where it is cited from
	creditRefused                       // its token or its payee refuses it
	creditExpired                       // its expiry has been reached
	creditUncovered                     // its path is broken or not covered
	creditUndecided                     // the same, as far as is known
	creditPending                       // counts in full
)

// open reports whether further evidence can make a credit count.
func (s creditState) open() bool {
	return s == creditUnknown || s == creditUndecided
}

// credit evaluates a payment that r cites. Payments cite by hash, so there is no cycle.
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
	account, _ := e.account(q.lane) // its standing has read it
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

// accepted evaluates whether the chain will let a credit reach its payee.
func (e *evaluation) checkCreditPolicy(q *record) creditState {
	switch refusal, known := e.policy(q.tx); {
	case !known:
		return creditUnread
	case refusal != nil:
		return creditRefused
	}
	return creditPending
}

// worth evaluates as much of a cited payment as needs no standing: it may count if the
// answer is creditPending.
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

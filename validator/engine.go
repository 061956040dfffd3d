package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/validator/internal/settle"
	"github.com/ethereum/go-ethereum/common"
)

// request is a payment to decide on.
type request struct {
	tx       *fastpay.Tx
	reply    chan<- p2p.SubmitResult // buffered for the result; nil if no caller waits
	received time.Time               // zero for a retry
	from     p2p.PeerID              // the peer that gossiped it, which is charged if it is worthless; may be empty
}

func (r *request) isRetry() bool { return r.reply == nil && r.received.IsZero() }

// engine decides on payments. Its goroutine owns the ledgers, the pinned snapshot and the pool. It uses the Board only
// under the replica's lock.
type engine struct {
	cfg     *Config
	replica *replica.Replica
	journal *journal
	metrics *metrics

	settler    *settle.Settler
	accounts   AccountsReader // nil if the chain lacks it
	tempoChain *tempo.Chain   // see capabilities

	requests chan request            // from Submit and gossip; a full channel means busy
	updates  chan tempo.Update       // from the follower
	commits  chan []*fastpay.Promise // to the committer
	plenty   chan struct{}           // to the committer, while enoughVotes are waiting for it
	signed   chan []fastpay.ID       // from the signer
	reads    chan readJob            // to the readers; a full channel means busy
	results  chan []readResult       // from the readers
	gates    chan gate               // from recovery
	abstain  chan gate               // from gossip; holds one
	missing  chan missing            // to the fetcher; if it is full, repair fetches later
	views    chan fastpay.HeadView   // to publishHeads; holds only the newest view
	status   *gates                  // publishes the decisions of setGate
	halted   func() error            // why this validator has halted, or nil
	stopped  <-chan struct{}         // closed when halted
	seats    seats
	snap     *fastpay.Snapshot // nil until the first finalized block
	header   tempo.Header      // of snap's block
	seen     time.Time         // when this process first saw it
	steps    []step            // that lead to snap, for the reads in progress
	pool     *pool
	parked   map[readKey][]request // waiting for a read of the pinned block
	searches searches
	signing  map[fastpay.ID][]chan<- p2p.SubmitResult
	waiting  int                // number of requests in parked and signing
	outbox   []*fastpay.Promise // decided votes that the committer has not taken yet
	cursor   uint64             // the version of the Board that has been applied
	refusals []p2p.Refusal      // of the current batch of decisions, for the payers

	missed       *missedVotes
	mayVote      func(common.Hash) (<-chan struct{}, error) // see [Validator.MayVote]
	sendRefusals func([]p2p.Refusal)
	charge       func(p2p.PeerID) // see [p2p.Node.Charge]
}

// seatState is a seat with its ledger.
type seatState struct {
	seat
	ledger *fastpay.Ledger
	// closed is the reason why nothing is signed for the committee, or nil.
	closed error
	// unsigned holds the stored votes that an earlier run did not sign, until the seat may sign. They are not pooled,
	// because the payments that arrive during recovery could evict them.
	unsigned []*fastpay.Tx
}

// gate opens or closes signing for a committee.
type gate struct {
	committee common.Hash
	closed    error
}

// missing is a payment whose decision lacked its parents, or the payments of its lane from a slot on.
type missing struct {
	tx   *fastpay.Tx
	from uint64
}

// run decides until ctx ends.
func (e *engine) run(ctx context.Context) error {
	stopped := e.stopped
	for {
		changed := e.replica.Changed()
		e.followBoard()

		// The committer takes the next batch when its sync is done, so the votes decided meanwhile share one sync. New
		// requests wait while a full batch is pending.
		var commits chan<- []*fastpay.Promise
		var plenty chan<- struct{}
		requests := e.requests
		batch := e.outbox[:min(len(e.outbox), fastpay.MaxBatch)]
		if len(batch) > 0 {
			commits = e.commits
		}
		if len(batch) >= enoughVotes {
			plenty = e.plenty
		}
		if len(e.outbox) >= fastpay.MaxBatch {
			requests = nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case req := <-requests:
			e.decide(e.drain(req))
		case commits <- batch:
			e.outbox = append([]*fastpay.Promise(nil), e.outbox[len(batch):]...)
		case plenty <- struct{}{}:
		case ids := <-e.signed:
			e.answerSigned(ids)
		case u := <-e.updates:
			e.pin(u)
		case res := <-e.results:
			e.takeReads(res)
		case g := <-e.gates:
			e.open(g)
		case g := <-e.abstain:
			e.setGate(g)
		case <-stopped:
			stopped = nil
			e.failWaiting()
		case <-changed:
		}
	}
}

// failWaiting refuses all requests that wait for a signature, after a halt.
func (e *engine) failWaiting() {
	for id := range e.signing {
		e.failWaitingFor(id, e.stoppedError())
	}
}

func (e *engine) failWaitingFor(id fastpay.ID, reason error) {
	for _, reply := range e.signing[id] {
		e.waiting--
		answer(reply, p2p.SubmitResult{ID: id, Reject: fastpay.RejectOf(reason)})
	}
	delete(e.signing, id)
}

// drain returns the first request and the queued ones, up to a full batch.
func (e *engine) drain(first request) []request {
	reqs := append(make([]request, 0, min(1+len(e.requests), fastpay.MaxBatch)), first)
	for len(reqs) < fastpay.MaxBatch {
		select {
		case req := <-e.requests:
			reqs = append(reqs, req)
		default:
			return reqs
		}
	}
	return reqs
}

// decide decides on payments in order, and then on the pooled payments that the new votes may have made valid.
func (e *engine) decide(reqs []request) {
	err := e.replica.Update(func(b *fastpay.Board) {
		for len(reqs) > 0 {
			req := reqs[0]
			reqs = reqs[1:]
			if e.decideOne(b, req) {
				for _, tx := range e.pool.waitingFor(req.tx) {
					reqs = append(reqs, request{tx: tx})
				}
			}
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
	e.metrics.pool.Set(float64(e.pool.len()))
	if len(e.refusals) > 0 {
		e.sendRefusals(e.refusals)
		e.refusals = nil
	}
}

// decideOne decides on one payment and reports whether it cast a new vote.
func (e *engine) decideOne(b *fastpay.Board, req request) bool {
	id := req.tx.ID()
	seat := e.seats.of(req.tx.CommitteeID())
	if seat == nil {
		e.refuse(req, fmt.Errorf("%w: this validator is not in committee %s", fastpay.WrongCommittee, req.tx.CommitteeID()))
		return false
	}
	if b.Voted(id, seat.index) {
		e.pool.remove(req.tx)
		if req.reply != nil {
			cert, _ := b.Certificate(id, seat.index)
			answer(req.reply, p2p.SubmitResult{ID: id, Certificate: cert})
		}
		return false
	}
	e.pool.setDormant(req.tx, false)
	if err := e.mayDecide(seat); err != nil {
		e.refuse(req, err)
		return false
	}
	if _, ok := e.signing[id]; ok {
		if req.reply != nil && e.full() {
			answer(req.reply, p2p.SubmitResult{ID: id, Reject: fastpay.RejectOf(fastpay.ErrBusy)})
		} else {
			e.awaitSignature(req)
		}
		return false
	}
	if !req.isRetry() {
		e.missed.add(id)
	}
	promise, err := seat.ledger.Decide(req.tx, e.snap, e.now())
	var need *fastpay.NeedError
	switch {
	case errors.As(err, &need):
		e.park(req, seat.committee, append(e.keysOf(need), e.keysAhead(b, seat, req.tx)...))
		return false
	case err != nil:
		reject, penniless := fastpay.RejectOf(err), b.Penniless(req.tx, e.snap)
		if req.from != "" && (penniless || !reject.Retryable) {
			e.charge(req.from)
		}
		noteRefusal(b, id, seat.index, reject)
		e.refuse(req, err)
		e.pool.setDormant(req.tx, penniless)
		return false
	}
	switch err := e.settler.Admit(seat.committee, promise, e.now()); {
	case errors.Is(err, settle.ErrBalanceUnknown):
		e.park(req, seat.committee, []readKey{{block: e.header, sponsor: true}})
		return false
	case err != nil:
		e.refuse(req, err)
		return false
	}
	seat.ledger.Record(promise)
	if _, held := b.Tx(req.tx.Envelope().Prev); !held && req.tx.Seq() > 0 {
		// With the lane's nonce, settlement need not wait for an evicted predecessor.
		if account, read := e.snap.Account(req.tx.LaneID()); read {
			b.NoteNonce(req.tx.Lane(), account.Nonce, e.snap.Block())
		}
	}
	e.traceDecision(req, "")
	e.pool.remove(req.tx)
	e.outbox = append(e.outbox, promise)
	e.signing[id] = nil
	e.awaitSignature(req)
	return true
}

// awaitSignature registers a request to be answered when its vote is signed.
func (e *engine) awaitSignature(req request) {
	if req.reply != nil {
		e.signing[req.tx.ID()] = append(e.signing[req.tx.ID()], req.reply)
		e.waiting++
	}
}

// full reports whether the limit on waiting requests is reached, and counts a drop if it is.
func (e *engine) full() bool {
	if e.waiting < e.cfg.Limits.Waiting {
		return false
	}
	e.metrics.dropped.WithLabelValues("waiting").Inc()
	return true
}

// noteRefusal stores a permanent refusal with its payment, so that sync delivers it. A repeated code is not stored
// again, although its text may name another block.
func noteRefusal(b *fastpay.Board, id fastpay.ID, self int, r *fastpay.Reject) {
	if previous, known := b.Rejects(id)[self]; r.Retryable || known && previous.Code == r.Code {
		return
	}
	b.NoteReject(id, self, *r)
}

// mayDecide returns the reason why this validator cannot vote now, or nil.
func (e *engine) mayDecide(s *seatState) error {
	if e.halted() != nil {
		return e.stoppedError()
	}
	if _, reason := e.mayVote(s.committee.ID()); reason != nil {
		return fmt.Errorf("%w: %w", fastpay.TemporaryUnavailable, reason)
	}
	return nil
}

func (e *engine) stoppedError() error {
	return fmt.Errorf("%w: this validator has stopped signing: %w", fastpay.TemporaryUnavailable, e.halted())
}

// now returns the validator's chain time (section 4).
func (e *engine) now() uint64 {
	return e.header.Time + uint64(max(e.cfg.Now().Sub(e.seen), 0)/time.Second)
}

// refuse answers a request, and pools its payment if it may become valid.
func (e *engine) refuse(req request, err error) {
	reject := fastpay.RejectOf(err)
	e.metrics.rejected.WithLabelValues(string(reject.Code)).Inc()
	e.traceDecision(req, reject.Code)
	if !req.isRetry() && reject.Code != fastpay.TemporaryUnavailable {
		e.missed.excuse(req.tx.ID())
	}
	answer(req.reply, p2p.SubmitResult{ID: req.tx.ID(), Reject: reject})
	if !req.received.IsZero() && req.reply == nil && reportAtOnce(reject) {
		e.refusals = append(e.refusals, p2p.Refusal{ID: req.tx.ID(), Tx: req.tx, Reject: *reject})
	}
	if !reject.Retryable {
		e.pool.remove(req.tx)
		return
	}
	if _, kept := e.pool.items[req.tx.ID()]; kept {
		return
	}
	if e.pool.add(req.tx) {
		e.metrics.dropped.WithLabelValues("pool").Inc()
	}
	switch reject.Code {
	case fastpay.NonceSeqTooHigh, fastpay.MissingParentQC:
		m := missing{tx: req.tx}
		if account, ok := e.snap.Account(req.tx.LaneID()); ok {
			m.from = account.Nonce
		}
		select {
		case e.missing <- m:
		default: // the replica's repair finds it later
			e.metrics.dropped.WithLabelValues("fetch").Inc()
		}
	}
}

// reportAtOnce reports whether a refusal is pushed to the payer immediately. A missing dependency may still arrive, and
// a busy validator reports that only in response to a direct submission.
func reportAtOnce(r *fastpay.Reject) bool {
	switch r.Code {
	case fastpay.NonceSeqTooHigh, fastpay.MissingParentQC, fastpay.TemporaryUnavailable:
		return !r.Retryable
	}
	return true
}

// answer sends a result if a caller waits. It never blocks.
func answer(reply chan<- p2p.SubmitResult, res p2p.SubmitResult) {
	if reply != nil {
		reply <- res
	}
}

// answerSigned sends signed votes to the requests that wait for them.
func (e *engine) answerSigned(ids []fastpay.ID) {
	e.missed.reset()
	e.replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			waiting := e.signing[id]
			delete(e.signing, id)
			if e.waiting -= len(waiting); len(waiting) == 0 {
				continue
			}
			tx, ok := b.Tx(id)
			if !ok {
				continue
			}
			cert, ok := b.Certificate(id, e.seats.of(tx.CommitteeID()).index)
			if !ok {
				continue
			}
			for _, reply := range waiting {
				answer(reply, p2p.SubmitResult{ID: id, Certificate: cert})
			}
		}
	})
}

// pin bases further decisions on a newer finalized block, and retries the pooled payments.
func (e *engine) pin(u tempo.Update) {
	e.status.setChain(nil)
	e.announce(u)
	if e.snap != nil && u.Finalized.Number <= e.header.Number {
		return
	}
	block := fastpay.Block(u.Finalized)
	if e.snap == nil {
		e.snap = fastpay.NewSnapshot(block)
	} else {
		e.snap = e.snap.Follow(e.cfg.Rules, block, u.Progress())
		e.keepStep(step{e.header, u.Finalized, u.Progress()})
		e.pool.wake(u.Touched, block.Time)
		e.forget(u.FinalOutcomes)
	}
	e.header, e.seen = u.Finalized, u.FinalizedSeen
	e.metrics.pinned.Set(float64(e.header.Number))
	e.replica.Read(e.settler.FollowBoard) // the block may have released reservations
	e.retryAll()
	e.metrics.pool.Set(float64(e.pool.len()))
}

// forget drops the promises for slots that finalized blocks have used.
func (e *engine) forget(used []tx76.Outcome) {
	nonces := make(map[common.Hash]uint64) // by lane
	for i := range used {
		if lane, ours := e.cfg.Rules.LaneOf(used[i].Sender, used[i].NonceKey); ours {
			nonces[lane.ID()] = used[i].Nonce + 1 // outcomes are in the order of execution
		}
	}
	e.replica.Read(func(*fastpay.Board) { // the ledgers require the Board's lock
		for _, seat := range e.seats.each() {
			for lane, nonce := range nonces {
				seat.ledger.Forget(lane, nonce)
			}
		}
	})
}

// announce passes the node's newest view to publishHeads. Until the engine's first block, followChain calls it.
func (e *engine) announce(u tempo.Update) {
	now := u.Finalized.Time + uint64(max(e.cfg.Now().Sub(u.FinalizedSeen), 0)/time.Second)
	view := fastpay.HeadView{
		Height: u.Latest.Number, Hash: u.Latest.Hash, Time: now,
		FinalizedHeight: u.Finalized.Number, FinalizedHash: u.Finalized.Hash, FinalizedTime: u.Finalized.Time,
	}
	select {
	case <-e.views: // drop an older view that was not published
	default:
	}
	e.views <- view
}

// retryAll decides again on the unsigned votes and on all pooled payments that are not dormant.
func (e *engine) retryAll() {
	for _, s := range e.seats.each() {
		if len(s.unsigned) > 0 && e.mayDecide(s) == nil {
			e.retry(s.unsigned)
			s.unsigned = nil
		}
	}
	e.retry(e.pool.all())
}

// retry decides again on pooled payments.
func (e *engine) retry(txs []*fastpay.Tx) {
	if len(txs) == 0 {
		return
	}
	reqs := make([]request, len(txs))
	for i, tx := range txs {
		reqs[i] = request{tx: tx}
	}
	e.decide(reqs)
}

// followBoard processes the Board's changes. A new QC may make pooled payments valid, and an own vote that is not in
// the store makes the validator abstain for the epoch.
func (e *engine) followBoard() {
	var waiting []*fastpay.Tx
	var suspects []*fastpay.Certificate
	e.replica.Read(func(b *fastpay.Board) {
		e.settler.FollowBoard(b)
		b.Changes(e.cursor, func(i fastpay.Item) {
			if e.pool.len() > 0 && i.Proved() {
				waiting = append(waiting, e.pool.waitingFor(i.Tx())...)
			}
			if i.Promised() {
				return
			}
			if seat := e.seats.of(i.Tx().CommitteeID()); seat != nil && i.Voted(seat.index) {
				cert, _ := b.Certificate(i.ID(), seat.index)
				suspects = append(suspects, cert)
			}
		})
		e.cursor = b.Version()
	})
	for _, cert := range suspects {
		e.checkOwnVote(cert)
	}
	e.retry(waiting)
}

// checkOwnVote is the rollback guard of section 4.4: an own vote that the store lacks proves a rollback.
func (e *engine) checkOwnVote(cert *fastpay.Certificate) {
	known, err := e.journal.has(cert.ID(), cert.Root())
	if err != nil || known {
		return // a failed store has already halted signing
	}
	e.setGate(gate{cert.CommitteeID(), unknownVote(cert.ID())})
}

// unknownVote returns the reason for abstaining after a rollback.
func unknownVote(id fastpay.ID) error {
	return fmt.Errorf("this validator voted for %s, but its store has no record of the vote: the store was rolled back; use a new key from the next committee on", id)
}

// open enables signing for a recovered seat. It first processes the data that recovery fetched, which may contain an
// own vote that the store has lost.
func (e *engine) open(g gate) {
	select {
	case a := <-e.abstain:
		e.setGate(a)
	default:
	}
	e.followBoard()
	e.setGate(g)
}

// setGate enables or disables signing for a committee. It never ends an abstention.
func (e *engine) setGate(g gate) {
	s := e.seats.of(g.committee)
	if s == nil || errors.Is(s.closed, errAbstain) {
		return
	}
	if errors.Is(g.closed, errUnregistered) {
		s.closed = g.closed
		e.status.set(g.committee, g.closed)
		e.metrics.signing.Set(0)
		return
	}
	if g.closed != nil {
		logger.Errorw("abstaining", "committee", g.committee, "reason", g.closed)
		e.status.abstain(g.committee, g.closed)
		s.closed = fmt.Errorf("%w: %w", errAbstain, g.closed)
		e.metrics.signing.Set(0)
		e.withdraw(s)
		return
	}
	s.closed = nil
	e.status.set(g.committee, nil)
	logger.Infow("signing is enabled", "committee", g.committee, "epoch", s.committee.Epoch())
	e.metrics.signing.Set(1)
	e.retryAll()
}

// withdraw drops a committee's decided votes that the committer has not taken yet.
func (e *engine) withdraw(s *seatState) {
	e.outbox = slices.DeleteFunc(e.outbox, func(p *fastpay.Promise) bool {
		if p.Tx.CommitteeID() != s.committee.ID() {
			return false
		}
		e.failWaitingFor(p.Tx.ID(), fmt.Errorf("%w: %w", fastpay.TemporaryUnavailable, s.closed))
		return true
	})
}

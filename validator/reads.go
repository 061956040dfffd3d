package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// readKey identifies chain state at a block: a lane, a token's policy for a transfer, or the sponsor's balance.
type readKey struct {
	block    tempo.Header
	lane     fastpay.Lane     // zero for a policy
	transfer fastpay.Transfer // zero for a lane
	sponsor  bool
	search   bool // the lane's last transaction is searched for; see [searches]
}

type readJob struct {
	key       readKey
	committee *fastpay.Committee // determines the lane's nonce key
}

type readResult struct {
	readJob
	account fastpay.Account
	refusal error // from the token's policy
	err     error // from the node
}

// maxEagerReads is the number of reads in progress, other than searches, up to which a policy is read together with the
// lanes. Its queries are wasted if the lane turns out to have no money.
const maxEagerReads = 16

// retryShare leaves all but 1/retryShare of the queue of reads to new requests.
const retryShare = 8

// keysOf returns the next reads that a decision needs at the pinned block.
func (e *engine) keysOf(need *fastpay.NeedError) (keys []readKey) {
	for _, lane := range need.Lanes {
		keys = append(keys, readKey{block: e.header, lane: lane})
	}
	if len(keys) > 0 && len(e.parked)-len(e.searches.byLane) > maxEagerReads {
		return keys
	}
	for _, t := range need.Transfers {
		keys = append(keys, readKey{block: e.header, transfer: t})
	}
	return keys
}

// keysAhead returns the reads that the pooled successors of a payment will need. Without them, a lane that pays new payees
// would get one vote per request to the node. It returns none for a payer that may have no money, or if reads are queueing.
func (e *engine) keysAhead(b *fastpay.Board, seat *seatState, tx *fastpay.Tx) (keys []readKey) {
	if _, read := e.snap.Account(tx.LaneID()); !read || len(e.reads) > cap(e.reads)/retryShare || b.Penniless(tx, e.snap) {
		return nil
	}
	for _, next := range e.pool.successors(tx) {
		if need := seat.ledger.Needs(next, e.snap); need != nil {
			keys = append(keys, e.keysOf(need)...)
		}
	}
	return keys
}

// park holds a request until the chain state for its decision has been read.
func (e *engine) park(req request, c *fastpay.Committee, keys []readKey) {
	if e.full() || req.isRetry() && len(e.reads) > cap(e.reads)/retryShare {
		e.refuse(req, fastpay.ErrBusy)
		return
	}
	for i, key := range keys {
		_, asked := e.parked[key]
		if !asked {
			select {
			case e.reads <- readJob{key, c}:
				e.parked[key] = nil
			default:
				e.metrics.dropped.WithLabelValues("read").Inc()
				if i == 0 {
					e.refuse(req, fastpay.ErrBusy)
					return
				}
				continue // requested again when the first key has been read
			}
		}
		if i == 0 {
			e.parked[key] = append(e.parked[key], req)
			e.waiting++
		}
	}
}

// takeReads stores the results of reads at one block, and decides on the requests that waited for them.
func (e *engine) takeReads(found []readResult) {
	var ready []request
	lanes, read := found[:0:0], fastpay.NewSnapshot(fastpay.Block(found[0].key.block))
	for _, res := range found {
		waiting := e.parked[res.key]
		delete(e.parked, res.key)
		e.waiting -= len(waiting)
		e.searches.end(res.key)
		if errors.Is(res.err, tempo.ErrSearchRequired) {
			e.parkForSearch(res.readJob, waiting)
			continue
		}
		if res.err != nil {
			err := fmt.Errorf("%w: reading the node at block %d: %w", fastpay.TemporaryUnavailable, res.key.block.Number, res.err)
			if errors.Is(res.err, tempo.ErrPruned) {
				err = fastpay.Lasting(fmt.Errorf("%w: this validator cannot determine your account's last payment, so it cannot vote for the next one: %w",
					fastpay.TemporaryUnavailable, res.err))
			}
			for _, req := range waiting {
				e.refuse(req, err)
			}
			continue
		}
		ready = append(ready, waiting...) // if a newer block has invalidated the result, the request is parked again
		switch {
		case res.key.sponsor:
		case res.key.lane != (fastpay.Lane{}):
			read.SetAccount(res.key.lane, res.account)
			lanes = append(lanes, res)
		default:
			read.SetPolicy(res.key.transfer, res.refusal)
		}
	}
	e.mergeReads(read)
	e.noteLanes(lanes)
	if len(ready) > 0 {
		e.decide(ready)
	}
}

// noteLanes passes lane nonces to the Board, which saves it a read, and drops the promises for used slots.
func (e *engine) noteLanes(read []readResult) {
	if len(read) == 0 {
		return
	}
	err := e.replica.Update(func(b *fastpay.Board) {
		for _, res := range read {
			b.NoteNonce(res.key.lane, res.account.Nonce, fastpay.Block(res.key.block))
			for _, seat := range e.seats.each() {
				seat.ledger.Forget(res.key.lane.ID(), res.account.Nonce)
			}
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
}

// maxReads is the maximum number of lanes or policies in one request.
const maxReads = 256

// runReader reads chain state for the jobs of a queue until ctx ends.
func (e *engine) runReader(ctx context.Context, queue <-chan readJob) error {
	for {
		var jobs []readJob
		select {
		case <-ctx.Done():
			return ctx.Err()
		case job := <-queue:
			jobs = append(jobs, job)
		}
		for more := true; more && len(jobs) < maxReads; {
			select {
			case job := <-queue:
				jobs = append(jobs, job)
			default:
				more = false
			}
		}
		slices.SortStableFunc(jobs, func(a, b readJob) int { return b.key.lane.Asset.Cmp(a.key.lane.Asset) }) // policies last
		for len(jobs) > 0 {
			n := e.groupSize(jobs)
			res := e.read(ctx, jobs[:n]...)
			select {
			case e.results <- res:
			case <-ctx.Done():
				return ctx.Err()
			}
			jobs = jobs[n:]
		}
	}
}

// groupSize returns the number of leading jobs that can be read in one request.
func (e *engine) groupSize(jobs []readJob) int {
	first := jobs[0].key
	if policy := first.lane == (fastpay.Lane{}); first.sponsor || policy && e.tempoChain == nil || !policy && e.accounts == nil {
		return 1
	}
	for n, job := range jobs {
		if job.key.sponsor || job.key.block != first.block || job.key.lane.Asset != first.lane.Asset {
			return n
		}
	}
	return len(jobs)
}

// read reads policies, the sponsor's balance, or lanes of one asset at one block.
func (e *engine) read(ctx context.Context, jobs ...readJob) []readResult {
	found := make([]readResult, len(jobs))
	for i := range jobs {
		found[i].readJob = jobs[i]
	}
	switch first := jobs[0].key; {
	case first.sponsor:
		found[0].err = e.settler.ReadBalance(ctx, fastpay.Block(first.block))
		return found
	case first.lane == (fastpay.Lane{}):
		for i, err := range e.readPolicies(ctx, jobs) {
			if errors.Is(err, tempo.ErrPolicy) {
				found[i].refusal = err
			} else {
				found[i].err = err
			}
			e.metrics.countRead("policy", found[i].err)
		}
		return found
	}
	accounts, errs := e.readLanes(ctx, jobs)
	for i := range found {
		if found[i].err = errs[i]; errs[i] == nil {
			found[i].account, found[i].err = accountOf(jobs[i].key.lane, accounts[i])
		}
		if !errors.Is(errs[i], tempo.ErrSearchRequired) {
			e.metrics.countRead("lane", found[i].err)
		}
	}
	return found
}

func (e *engine) readLanes(ctx context.Context, jobs []readJob) ([]tempo.Account, []error) {
	first := jobs[0].key
	if e.accounts == nil {
		account, err := e.cfg.Chain.Account(ctx, first.block, first.lane.Asset, first.lane.Sender, first.lane.NonceKey(jobs[0].committee))
		return []tempo.Account{account}, []error{err}
	}
	lanes := make([]tx76.Lane, len(jobs))
	for i, job := range jobs {
		lanes[i] = tx76.Lane{Owner: job.key.lane.Sender, NonceKey: job.key.lane.NonceKey(job.committee)}
	}
	if e.tempoChain != nil && !first.search {
		return e.tempoChain.AccountsWithoutSearch(ctx, first.block, first.lane.Asset, lanes)
	}
	return e.accounts.Accounts(ctx, first.block, first.lane.Asset, lanes)
}

func (e *engine) readPolicies(ctx context.Context, jobs []readJob) []error {
	first := jobs[0].key
	if t := first.transfer; e.tempoChain == nil {
		return []error{e.cfg.Chain.CanTransfer(ctx, first.block, t.Asset, t.Sender, t.Recipient, [32]byte{})}
	}
	transfers := make([]tempo.TransferCall, len(jobs))
	for i, job := range jobs {
		transfers[i] = tempo.TransferCall{Token: job.key.transfer.Asset, From: job.key.transfer.Sender, To: job.key.transfer.Recipient}
	}
	return e.tempoChain.CanTransferEach(ctx, first.block, transfers)
}

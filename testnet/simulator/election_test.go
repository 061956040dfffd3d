package simulator

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// approver is a sponsor in the election whose approvals go to an account.
type approver struct{ election, sponsor common.Address }

// elect is the reference for section 4.8. It runs after each block that has approvals. mu must be held.
func (w *world) elect() {
	for _, next := range w.epochs[1:] {
		old := next.predecessor
		approves := func(e *epoch) bool {
			return isQuorum(e.committee, func(i int) bool {
				return w.chain.approvals[approver{fastpay.ApprovalAddress(old.committee.ID()), w.approverOf(e.members[i], e)}] == next.proposal
			})
		}
		next.approved = next.approved || approves(old)
		switch {
		case next.void, old.successor == next, old.successor != nil && old.end <= chainNow(), !approves(old), !approves(next):
		case next.committee.Start() < chainNow()+w.maxLife:
			next.void = true
		default:
			if old.successor != nil {
				old.successor.void = true
				w.result.counts["superseded proposals"]++
			}
			old.successor, old.end = next, next.committee.Start()
			w.logLocked("chain: the proposal %s is chosen", short(next.proposal))
		}
	}
}

// vote has the operators approve a proposal. Wavering operators approve again, too late, by transfers of zero, or in
// favour of a second proposal. propose returns one with a later start, or nil.
func (w *world) vote(d dice, operators []*host, first *epoch, waver bool, propose func(delay uint64) *epoch) {
	if !waver {
		w.approveAll(operators, first)
		return
	}
	w.approveAll(some(d, operators, pick(d, 50, 100, 100)), first)
	var (
		start      = timeOf(first.committee.Start())
		tooLate    = start.Add(-time.Duration(w.maxLife-1) * time.Second)
		lastBlock  = start.Add(-w.blockTime - time.Millisecond) // the approvals are then in the successor's first block
		candidates = []*epoch{first, nil}
	)
	for round := range between(d, 2, 3) {
		w.sleep(time.Until(pick(d, time.Now(), time.Now(), time.Now(), time.Now(), lastBlock, tooLate, lastBlock)))
		w.awaitBlock()
		i := pick(d, 1-round%2, 1-round%2, 1-round%2, round%2)
		if candidates[i] == nil {
			delay := uint64(3)
			if time.Now().After(tooLate) {
				delay += w.maxLife + w.seconds(3)
			}
			candidates[i] = propose(delay)
		}
		if candidates[i] == nil {
			continue
		}
		if d.chance(15) {
			for _, h := range operators {
				w.approveByHand(h, candidates[i], 0) // anybody can forge a transfer of zero
			}
			continue
		}
		w.approveAll(some(d, operators, pick(d, 50, 100, 100, 100)), candidates[i])
	}
}

// approveAll has operators try for a few seconds to approve a proposal. If a validator refuses although another one has
// stored the proposal, its operator sends the approval without it.
func (w *world) approveAll(operators []*host, next *epoch) {
	var (
		operating sync.WaitGroup
		stored    bool
	)
	w.locked(func() { stored = next.stored })
	for _, h := range operators {
		operating.Go(func() {
			if stored {
				w.approveByHand(h, next, 1)
				return
			}
			w.use(h, func(ctx context.Context, p *testnet.Peer) {
				ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
				defer cancel()
				_, err := p.Validator.Successions().Await(ctx, next.proposal)
				if err == nil {
					_, err = p.Validator.Approve(ctx, next.proposal)
				}
				w.log("%s approves %s: %v", h.name, short(next.proposal), errorText(err))
				w.locked(func() { next.stored = next.stored || err == nil })
			})
		})
	}
	operating.Wait()
}

func (w *world) approveByHand(h *host, next *epoch, units uint64) {
	input := tempo.EncodeTransferWithMemo(fastpay.ApprovalAddress(next.predecessor.committee.ID()), uint256.NewInt(units), next.proposal)
	w.log("the operator of %s approves %s with %d units", h.name, short(next.proposal), units)
	w.transact(h.account, tx76.Call{To: &w.feeToken, Input: input})
}

// mayAwaitProposal reports whether a validator may have lacked an approved proposal since a time, and thus have decided
// at an older block. mu must be held.
func (w *world) mayAwaitProposal(h *host, old *epoch, since time.Time) bool {
	return slices.ContainsFunc(w.epochs, func(e *epoch) bool { return e.predecessor == old && e.approved && !isBefore(e.held[h.boot()], since) })
}

// awaitChoice waits until the election of a committee's successor is over, and returns the successor or nil. Users pay
// around the start of each proposal, when validators that disagree about the result would show it.
func (w *world) awaitChoice(d dice, old *epoch) (next *epoch) {
	for passed := uint64(0); ; {
		var starts []uint64
		w.locked(func() {
			for _, e := range w.epochs {
				if start := e.committee.Start(); e.predecessor == old && start > passed && (old.successor == nil || start <= old.end) {
					starts = append(starts, start)
				}
			}
			next = old.successor
		})
		if len(starts) == 0 {
			return next
		}
		passed = slices.Min(starts)
		if !w.sleep(time.Until(timeOf(passed)) - 4*time.Second) {
			return nil
		}
		d := d.fork()
		w.users.Go(func() { w.work(d, 4*time.Second+w.blocks(2+w.finalityLag), 1500*time.Millisecond) })
		w.sleep(time.Until(timeOf(passed)))
	}
}

const checkElection = "approvals are counted as specified"

// replayWithOutsiders gives the product's election the approvals of a proposal in random order, with those of thousands
// of other accounts in between. So many transactions would take too long on the chain.
func (w *world) replayWithOutsiders(h *host, next *epoch, d dice) {
	var proposal *fastpay.Proposal
	if w.use(h, func(_ context.Context, p *testnet.Peer) { proposal = p.Validator.Successions().Proposal(next.proposal) }); proposal == nil {
		return
	}
	accounts := func(e *epoch) (list []common.Address) {
		for _, m := range e.members {
			list = append(list, w.approverOf(m, e))
		}
		return list
	}
	current, proposed := accounts(next.predecessor), accounts(next)
	isCurrent := func(a common.Address) bool { return slices.Contains(current, a) }
	order := slices.Concat(current, slices.DeleteFunc(slices.Clone(proposed), isCurrent))
	d.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	at := d.IntN(len(order) + 1)
	for i := range between(d, 4_094, 4_100) {
		order = slices.Insert(order, at+i, common.BytesToAddress(number(uint64(i)).Bytes()))
	}
	var approvals []fastpay.Approval
	for _, account := range order {
		approvals = append(approvals, fastpay.Approval{Sponsor: account, Proposal: next.proposal})
	}
	outsiders := slices.DeleteFunc(order, isCurrent)
	counted := slices.Concat(current, outsiders[max(0, len(outsiders)-4_096):])
	expected := isQuorum(next.committee, func(i int) bool { return slices.Contains(counted, proposed[i]) })
	election := fastpay.NewElection(next.predecessor.committee, current, w.maxLife, fastpay.ElectionState{})
	if chosen, _ := election.Read(0, approvals, func(common.Hash) *fastpay.Proposal { return proposal }); (chosen != nil) != expected {
		w.fail(checkElection, "with %d outsiders, chosen is %t for %s", len(outsiders), !expected, short(next.proposal))
	}
}

// succeedWithBareQuorum stops validators around the start of a chosen committee, so that its succession requires the
// signatures of those that abstain. It does nothing if none does.
func (w *world) succeedWithBareQuorum(next *epoch) {
	old, abstains := next.predecessor, func(h *host) bool { return !h.boot().abstains[next.predecessor].IsZero() }
	var present, absent []*host
	w.sleep(time.Until(timeOf(next.committee.Start())) - time.Second)
	w.locked(func() {
		if old.successor != next || !slices.ContainsFunc(old.members, abstains) {
			return
		}
		present = slices.DeleteFunc(slices.Clone(old.members), func(h *host) bool { return h.dishonest })
		for _, h := range slices.Clone(present) {
			rest := slices.DeleteFunc(slices.Clone(present), func(other *host) bool { return other == h })
			if !abstains(h) && isQuorum(old.committee, func(i int) bool { return slices.Contains(rest, old.members[i]) }) {
				present, absent = rest, append(absent, h)
			}
		}
	})
	if len(absent) == 0 {
		return
	}
	since, length := time.Now().Add(-silenceNoticed), w.viewLag()+10*time.Second
	var outage sync.WaitGroup
	defer outage.Wait()
	for _, h := range absent {
		outage.Go(func() { w.operate(h, func() { w.powerOff(h); w.sleep(length + time.Second); w.powerOn(h) }) })
	}
	if !w.sleep(length) || slices.ContainsFunc(present, func(h *host) bool { return w.knows(h, next) }) {
		return
	}
	w.locked(func() {
		if old.successor == next && !slices.ContainsFunc(present, func(h *host) bool { return !h.awake(since, time.Now()) }) {
			w.failLocked(checkLiveness, "a quorum with an abstaining validator has not signed the succession")
		}
	})
}

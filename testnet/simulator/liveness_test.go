package simulator

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	checkLiveness = "payments resume after faults"
	checkPrompt   = "payments are certified and settled promptly"
)

// checkLiveness has some wallets pay after the faults have ended. Each one with money must get a QC. A lane can be
// blocked for max_life by a payment from the time of the faults.
func (w *world) checkLiveness() {
	var probes sync.WaitGroup
	wallets := w.honest(p2p.RoleClient)
	for _, h := range wallets[:min(4, len(wallets))] {
		probes.Go(func() {
			var id fastpay.ID
			w.eventually(checkLiveness, time.Duration(w.maxLife)*time.Second+30*time.Second+w.blocks(10), func() (problem string) {
				w.use(h, func(ctx context.Context, p *testnet.Peer) { problem = w.probe(ctx, h, p.Client, &id) })
				return problem
			})
		})
	}
	probes.Wait()
}

// probe returns why a wallet has no QC for the payment id yet. It makes a new payment if there is none or it has failed.
func (w *world) probe(ctx context.Context, h *host, c *client.Client, id *fastpay.ID) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var excused, sole, missed bool
	if w.locked(func() { excused, sole, missed = w.cannotPay(h), h.soleWriter(), w.missedOwnPayment(h) }); excused {
		return ""
	}
	var err error
	if *id == (fastpay.ID{}) {
		*id, err = c.Pay(ctx, orderOf(addressOf(w.bystanders[1]), 1))
	}
	if errors.Is(err, client.ErrRival) && !sole {
		w.must(c.Resume(h.wallet.address)) // the other wallet has stopped, or is this one before a backup was restored
	}
	if missed && errors.Is(err, tempo.ErrPruned) {
		w.count("wallets that require a node with all receipts")
		return ""
	}
	if err != nil {
		return fmt.Sprintf("%s cannot pay: %v", h.name, err)
	}
	stage, err := c.Wait(ctx, *id, fastpay.StageCertified)
	if err == nil && !stage.BadEnd() {
		return ""
	}
	problem := fmt.Sprintf("payment %s of %s is %s", short(*id), h.name, stage)
	if stage.BadEnd() {
		*id = fastpay.ID{}
	}
	return problem
}

// cannotPay reports whether a wallet has a documented reason not to get a QC. mu must be held.
func (w *world) cannotPay(h *host) bool {
	account, now := h.wallet.address, time.Now()
	funds := w.balance(account)
	for _, p := range w.payments.bySender[account] {
		if w.isPending(p) && p.Recipient != addressOf(w.bystanders[1]) {
			funds -= p.debit()
		}
	}
	return funds < 10*cent || w.chain.periods(account, exiting).cover(now, now) ||
		uint64(len(w.payments.bySender[account])) >= w.perPayer || w.budget > 0 || w.fees && h.wallet.frugal || w.mayLackHistory(nil)
}

// missedOwnPayment reports whether a wallet may not have seen the final block that used its last slot, and the nodes have
// pruned that block's receipts. mu must be held.
func (w *world) missedOwnPayment(h *host) bool {
	used := w.chain.lanes[h.wallet.address]
	if len(used) == 0 || !w.has(kindPruning) {
		return false
	}
	at := used[len(used)-1].at
	return w.chain.height() > w.chain.heightAt(at)+keptReceipts && !h.awake(at, at.Add(w.viewLag()))
}

// checkPromptness checks the speed of payments at times when nothing prevented it.
func (w *world) checkPromptness() {
	w.locked(func() {
		for _, p := range w.payments.all {
			if w.wasWronglyRejected(p) {
				w.failLocked(checkStages, "%s was REJECTED, although no honest validator has refused it", w.describe(p))
			}
			if !w.wealthy() || p.forged || w.mayBeVoid(p) || w.isFlooded(p.seen, timeOf(p.ValidBefore)) {
				continue
			}
			if problem := cmp.Or(w.slowCertification(p), w.abandoned(p), w.slowSettlement(p)); problem != "" {
				w.failLocked(checkPrompt, "%s %s", w.describe(p), problem)
			}
		}
	})
}

// wasWronglyRejected reports whether a payer has reported a payment as REJECTED that an honest quorum has voted for. Honest
// validators revise a permanent refusal only for reasons of time, epochs or pruning.
func (w *world) wasWronglyRejected(p *payment) bool {
	return isBefore(p.rejected, timeOf(p.ValidBefore-w.minSettle).Add(-2*time.Second)) && len(w.epochs) == 1 && !w.has(kindPruning) &&
		w.isHonestPayment(p) && isQuorum(p.epoch.committee, func(i int) bool { return p.votes[i] != nil && !p.epoch.members[i].dishonest })
}

// isFlooded reports whether a flood may have delayed payments during a period.
func (w *world) isFlooded(from, to time.Time) bool {
	return slices.ContainsFunc(w.accomplices, func(key *ecdsa.PrivateKey) bool { return w.chain.periods(addressOf(key), floods).touch(from, to) })
}

// hasCalmQuorum reports whether a payment that waits for nothing has had its payer and a quorum without any fault so far.
func (w *world) hasCalmQuorum(p *payment, until time.Time) bool {
	return w.waitsForNothing(p, p.seen) && w.hosts[w.names[p.Sender]].awake(w.began, until) && !w.contested.touch(w.began, until) &&
		isQuorum(p.epoch.committee, func(i int) bool { return p.epoch.members[i].sound(w.began, until) })
}

// slowCertification describes how an honest payment has failed to get its QC on a calm network or from a calm quorum,
// or returns "".
func (w *world) slowCertification(p *payment) string {
	payer, from, due := w.hosts[w.names[p.Sender]], p.seen.Add(-w.viewLag()), p.seen.Add(10*time.Second+w.blocks(3))
	switch {
	case !w.isHonestPayment(p) || !w.calm(from, due) && !w.hasCalmQuorum(p, due) || due.After(time.Now()):
	case w.perPayer != noPayerLimit || len(w.epochs) > 1 || !w.fifo && !w.inVault() && len(w.ancestors(p, w.pendingAt(from))) > 1:
	case w.chain.disturbed(from, due), w.mayLackHistory(nil):
	case slices.ContainsFunc(w.ancestors(p, w.pendingAt(from))[1:], func(a *payment) bool { return a.seen.Before(from) && !w.calm(a.seen, from) }):
	case !p.rejected.IsZero():
		return "was REJECTED, although a quorum had no fault"
	case w.chain.executed[p.id] == nil && p.proved[payer].IsZero(), p.proved[payer].After(due):
		return "had no QC after " + due.Sub(p.seen).String() + ", although a quorum had no fault"
	}
	return ""
}

// abandoned describes how a payment that faults had delayed has not got its QC after them, or returns "".
func (w *world) abandoned(p *payment) string {
	due := timeOf(p.ValidBefore - w.minSettle)
	from := due.Add(-5 * time.Second)
	if p.isCertifiable() || !w.isHonestPayment(p) || len(w.epochs) > 1 || w.perPayer != noPayerLimit || len(p.Parents) > 0 ||
		!p.seen.Before(from) || due.After(time.Now()) || !w.calm(from.Add(-w.viewLag()), due) || w.chain.disturbed(w.began, due) ||
		!w.pendingAt(due)(p) || !w.waitsForNothing(p, p.seen) || w.mayLackHistory(nil) {
		return ""
	}
	return "has got no QC after the faults had ended"
}

// slowSettlement describes how validators without faults have delayed a payment that waited for nothing else, or returns
// "". Each other validator may waste a turn.
func (w *world) slowSettlement(p *payment) string {
	m := w.chain.executed[p.id]
	if m == nil || w.inSubBlocks() && !w.homeCanSettle(p) {
		return ""
	}
	executed := w.chain.lanes[p.Sender][p.Seq].at
	var (
		ready  time.Time
		faulty uint64
	)
	for _, a := range w.ancestors(p, func(*payment) bool { return true })[1:] {
		if w.chain.executed[a.id] == nil {
			return ""
		}
		ready = latest(ready, w.chain.lanes[a.Sender][a.Seq].at)
	}
	for _, h := range p.epoch.members {
		if !h.sound(p.seen, executed) || p.proved[h].IsZero() || !h.rolledBack.IsZero() {
			faulty++
		} else {
			ready = latest(ready, p.proved[h])
		}
	}
	bound := w.blocks(3*faulty+3) + 3*time.Second
	if int(faulty) == len(p.epoch.members) || w.contested.touch(p.seen, executed) || executed.Sub(ready) <= bound {
		return ""
	}
	waiting := slices.DeleteFunc(slices.Clone(w.payments.all), func(q *payment) bool { return q.seen.After(ready) || !w.pendingAt(ready)(q) })
	if w.inVault() && faulty > 0 && len(waiting) > newPayeesPerBlock/2 {
		// A block with an older payment extends the turn of a faulty validator too (section 11).
		for _, q := range waiting {
			if older := w.chain.executed[q.id]; older != nil && older.height < m.height {
				ready = latest(ready, w.chain.lanes[q.Sender][q.Seq].at.Add(w.blocks(2)))
			}
		}
	}
	if executed.Sub(ready) <= bound {
		return ""
	}
	return fmt.Sprintf("was executed %s after it was ready, with %d faulty validators", executed.Sub(ready), faulty)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

package simulator

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
)

const checkWallet = "wallets follow the rules"

// checkDraft checks a payment that an honest wallet has just signed against section 5. mu must be held.
func (w *world) checkDraft(h *host, tx *fastpay.Tx) {
	env, b, now := tx.Envelope(), h.boot(), time.Now()
	isRival := func(p *payment) bool { return p.Seq == env.Seq && w.isPending(p) }
	b.firstDraft = heldSince(b.firstDraft, true)
	var problem string
	switch prev := w.payments.byID[env.Prev]; {
	case now.Sub(b.from) < w.roundTrip:
		problem = "no validator can have reported its account's payments yet"
	case isBefore(b.rivalSeen, now.Add(-time.Second)):
		problem = "another wallet pays from its account"
	case h.soleWriter() && slices.ContainsFunc(w.payments.bySender[env.Sender], isRival):
		problem = "its earlier payment for that slot can still be executed"
	case prev != nil && prev.rejected.After(b.from) && isBefore(prev.ended[h], now.Add(-time.Second)) && w.isPending(prev):
		problem = "its predecessor is REJECTED"
	case h.wallet.frugal && env.Fee.Uint64() > w.baseFee():
		problem = "its fee is above the wallet's maximum"
	case env.Fee.Uint64() != w.baseFee() && env.Fee.Uint64() != w.highestFee():
		problem = "no payment requires its fee"
	case w.citesTooMuch(&env):
		problem = "it does not need its smallest parent"
	case w.lacksOwnFee(h, &env):
		problem = "the money is needed for a settlement that it sponsors"
	case h.awake(now.Add(-w.viewLag()), now):
		problem = w.stateFault(&env, now.Add(-w.viewLag()))
	}
	if problem != "" {
		w.failLocked(checkWallet, "%s has signed %s for slot %d, although %s", h.name, short(tx.ID()), env.Seq, problem)
	}
}

// citesTooMuch reports whether a payment without pending predecessors is covered without one of its parents, at every
// block that its wallet can have read. mu must be held.
func (w *world) citesTooMuch(env *fastpay.Envelope) bool {
	since := time.Now().Add(-w.viewLag())
	if len(env.Parents) == 0 || !w.calm(w.began, time.Now()) || env.Seq > 0 && w.slotFreeAt(env.Sender, env.Seq-1, since) {
		return false
	}
	cover, smallest := w.balance(env.Sender), int64(math.MaxInt64)
	for _, balances := range w.chain.earlier[w.chain.heightAt(since):] {
		cover = min(cover, balances[w.funds(env.Sender)])
	}
	for _, id := range env.Parents {
		if p := w.payments.byID[id]; p != nil {
			cover, smallest = cover+int64(p.Amount.Uint64()), min(smallest, int64(p.Amount.Uint64()))
		}
	}
	return cover-smallest >= int64(env.Amount.Uint64()+env.Fee.Uint64())
}

// checkResubmission checks that a validator has been asked directly for its vote, if an honest payment has been waiting
// for that vote for some seconds.
func (w *world) checkResubmission(v *host) {
	var waiting *payment
	w.locked(func() {
		signer, now := slices.Index(w.epochs[0].members, v), time.Now()
		for _, p := range w.payments.all {
			payer := w.hosts[w.names[p.Sender]]
			if signer >= 0 && len(w.epochs) == 1 && w.isHonestPayment(p) && !p.isCertifiable() && p.votes[signer] == nil &&
				w.isPending(p) && now.Sub(w.lastProgress(payer, p)) > 3*time.Second &&
				p.ended[payer].IsZero() && payer.awake(p.seen, now) && v.awake(p.seen, now) {
				waiting = p
			}
		}
	})
	if waiting == nil {
		return
	}
	w.use(v, func(_ context.Context, peer *testnet.Peer) {
		if w.total(peer, "allegro_submit_served_total") == 0 {
			w.fail(checkWallet, "%s has not been submitted to %s, which has not voted", short(waiting.id), v.name)
		}
	})
}

// lastProgress returns when a payment was sent or, if that is later, when its payer last received the QC of an earlier
// one. The payer does not submit a payment while those arrive (rule 2 of section 5). mu must be held.
func (w *world) lastProgress(payer *host, p *payment) time.Time {
	last := p.seen
	for _, q := range w.payments.bySender[p.Sender] {
		if q.seen.Before(p.seen) && q.proved[payer].After(last) {
			last = q.proved[payer]
		}
	}
	return last
}

// checkRefusal checks that a wallet has a reason to refuse a payment to another wallet, which its user asked for at a time.
func (w *world) checkRefusal(h *host, asked time.Time, err error) {
	if errors.Is(err, fastpay.ReceivePolicy) {
		w.fail(checkWallet, "%s refuses to pay a wallet, which has no receive policy: %v", h.name, err)
	}
	if !errors.Is(err, fastpay.TemporaryUnavailable) {
		return
	}
	w.locked(func() {
		since := asked.Add(-w.viewLag())
		expiresSoon := func(p *payment) bool { return w.pendingAt(since)(p) && p.ValidBefore < chainNow()+w.minSettle+7 }
		if w.calm(w.began, time.Now()) && w.wealthy() && len(w.epochs) == 1 && !w.chain.disturbed(w.began, time.Now()) &&
			h.soleWriter() && !slices.ContainsFunc(w.payments.all, expiresSoon) {
			w.failLocked(checkWallet, "%s refuses to pay on a calm network: %v", h.name, err)
		}
	})
}

// soleWriter reports whether a wallet knows all payments of its account. mu must be held.
func (h *host) soleWriter() bool {
	return h.rolledBack.IsZero() && (h.wallet == nil || !h.wallet.shared)
}

// secondWallet pays once with the key of a running wallet. The owner later confirms that the other wallet has stopped.
func secondWallet(w *world, e event, d dice) {
	h, s := w.host(e.target), w.newStranger(e.name("rival"))
	if s == nil {
		return
	}
	defer s.close()
	w.locked(func() { h.wallet.shared = true })
	env := w.invent(d, h.boot().key, 0)
	env.Recipient, env.Payout = addressOf(w.bystanders[0]), false
	env.Amount.SetOne()
	if len(env.Parents) == 0 { // a wallet takes a payment with a shorter life for an old one
		w.locked(func() { env.ValidBefore = min(chainNow()+w.defaultLife, w.finalTime()+w.maxLife-5) })
	}
	p := w.sign(h.boot().key, env)
	if p == nil {
		return
	}
	w.locked(func() { p.byRival = true })
	s.deliver(d, p, w.honest(p2p.RoleValidator))
	w.sleep(e.length)
	w.payAtOnce(h)
	w.locked(func() { p.byRival, h.boot().rivalSeen = false, time.Time{} })
	w.act(h, "resuming", func(_ context.Context, c *client.Client) error { return c.Resume(h.wallet.address) })
}

// noteRival records whether a wallet that knew its account's history has seen a payment of a second wallet. mu must be
// held.
func (w *world) noteRival(h *host, p *payment) {
	b := h.boot()
	if p.byRival && len(p.Parents) == 0 && !p.proved[h].IsZero() && b.rivalSeen.IsZero() && isBefore(b.firstDraft, p.seen.Add(-w.viewLag()-5*time.Second)) {
		b.rivalSeen = time.Now()
	}
}

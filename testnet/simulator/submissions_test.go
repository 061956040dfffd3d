package simulator

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// The checkers in this file look at the transactions that honest peers send to their chain nodes. A wasted transaction
// loses no payment, so no other checker would notice it.

const (
	checkSubmitting = "submissions follow the rules"
	checkFeeCap     = "payees keep their fee cap"
)

// These limits are from sections 4.7 and 11.
const (
	maxBatchGas  = 7_500_000
	usualTip     = gwei
	maxUnchecked = 8
)

// leastGas is a balance that pays for a batch with any one payment.
const leastGas = 36_000

// submission is a transaction that settles payments.
type submission struct {
	host     *host
	boot     *boot
	request  int // submissions of one request share it
	at       time.Time
	height   uint64 // of the chain at that time
	hash     common.Hash
	gas, tip uint64
	accepted bool
	starved  bool // the node has halved its gas limit
	paused   bool // the validator cannot apply the approvals of a block (section 4.8)
	payments []*payment
	// unfunded means that the payer of a transaction in ordinary accounts has had neither the money nor any credit.
	unfunded bool
}

// recordSubmission records a transaction that a peer has sent, if it settles payments. mu must be held.
func (w *world) recordSubmission(s *submission, tx *tx76.Transaction) {
	s.at, s.height, s.gas, s.tip = time.Now(), w.chain.height(), tx.Gas, tx.MaxPriorityFeePerGas.Uint64()
	for _, p := range w.payments.all {
		if input := tx.Calls[0].Input; w.inVault() && bytes.Contains(input, p.tx.Signature()) || !w.inVault() && bytes.HasSuffix(input, p.id[:]) {
			s.payments = append(s.payments, p)
		}
	}
	if len(s.payments) == 0 {
		return
	}
	p := s.payments[0]
	if s.host.wallet != nil {
		w.checkFeeCap(s, p)
	}
	if peer := s.boot.peer; peer != nil && peer.Validator != nil {
		_, s.paused = peer.Validator.ChainPause()
	}
	s.unfunded = !w.inVault() && w.mostSince(w.funds(p.Sender), time.Now().Add(-w.headLag(s.host))) < p.debit() &&
		!slices.ContainsFunc(w.payments.all, func(q *payment) bool { return q.Recipient == p.Sender && w.pendingAt(s.at.Add(-w.viewLag()))(q) })
	for _, p := range s.payments {
		p.submissions = append(p.submissions, s)
	}
	s.host.submissions = append(s.host.submissions, s)
	w.logLocked("%s submits %d payments from %s on, with %d gas at %.1f gwei: accepted %t",
		s.host.name, len(s.payments), short(p.id), s.gas, float64(s.tip)/gwei, s.accepted)
	if w.lacksOwnFee(s.host, nil) {
		w.failLocked(checkFeeCap, "%s sponsors %s with money that it lacks or has promised", s.host.name, w.describe(p))
	}
	s.host.submits.Notify()
}

// lacksOwnFee reports whether a wallet cannot pay both for its pending payments, followed by next if that is not nil, and
// for a transaction that it sponsors. mu must be held.
func (w *world) lacksOwnFee(h *host, next *fastpay.Envelope) bool {
	since := time.Now().Add(-w.viewLag())
	i := slices.IndexFunc(h.submissions, func(s *submission) bool { return s.boot == h.boot() && w.isPending(s.payments[0]) })
	if i < 0 || h.wallet == nil || w.inVault() || !w.gasInAsset || !h.soleWriter() || !h.awake(since, time.Now()) {
		return false
	}
	free, cited := w.mostSince(w.funds(h.wallet.address), since), make(map[fastpay.ID]bool)
	count := func(env *fastpay.Envelope, pending bool) {
		for _, id := range env.Parents {
			if credit := w.payments.byID[id]; credit != nil && !cited[id] && w.chain.executed[id] == nil {
				free, cited[id] = free+int64(credit.Amount.Uint64()), true
			}
		}
		if pending {
			free -= int64(env.Amount.Uint64() + env.Fee.Uint64())
		}
	}
	for _, own := range w.payments.bySender[h.wallet.address] {
		count(&own.Envelope, w.isPending(own) && own.ended[h].IsZero())
	}
	if next != nil {
		count(next, true)
	}
	return free < h.submissions[i].payments[0].maxCost()
}

// checkFeeCap checks that a frugal wallet, whose cap covers one payment, has paid for no earlier one. mu must be held.
func (w *world) checkFeeCap(s *submission, p *payment) {
	h := s.host
	if !h.wallet.frugal || w.inVault() || !w.hasOwnGas(h) || !h.rolledBack.IsZero() || slices.ContainsFunc(p.submissions, s.sameHost) {
		return
	}
	isHeld := func(e *submission) bool { return w.isPending(e.payments[0]) }
	if walletGas > w.chain.balances[holding{w.feeToken, h.wallet.address}] || slices.ContainsFunc(h.submissions, isHeld) {
		w.failLocked(checkFeeCap, "%s sponsors %s, although an earlier payment has used up its cap", h.name, w.describe(p))
	}
}

func (s *submission) sameHost(other *submission) bool { return other.host == s.host }

// earlier returns the submissions of a list that the same boot has made before s, and that its node has accepted.
func (s *submission) earlier(list []*submission) []*submission {
	return slices.DeleteFunc(slices.Clone(list[:slices.Index(list, s)]), func(e *submission) bool { return e.boot != s.boot || !e.accepted })
}

// checkSubmissions checks what the validators have sent, and what they should have sent.
func (w *world) checkSubmissions() {
	validators := w.honest(p2p.RoleValidator)
	w.locked(func() {
		for _, h := range validators {
			for _, s := range h.submissions {
				fault := w.transactionFault
				if w.inVault() {
					fault = w.batchFault
				} else if w.inSubBlocks() {
					fault = w.subBlockFault
				}
				if problem := fault(s); problem != "" {
					w.failLocked(checkSubmitting, "%s has submitted %s at %.3f, although %s", h.name, w.describe(s.payments[0]), s.at.Sub(w.began).Seconds(), problem)
				}
			}
		}
		for _, p := range w.payments.all {
			if p.forged || w.mayBeVoid(p) {
				continue
			}
			problem := w.missedPush(p)
			if w.lane == netfile.PaymentLane && w.wealthy() {
				problem = cmp.Or(problem, w.missedFirstTurn(p), w.missedUrgency(p), w.missedResend(p))
			}
			if problem != "" {
				w.failLocked(checkSubmitting, "%s %s", w.describe(p), problem)
			}
		}
	})
}

// isCertifiedOrReached reports whether a payment can be certified in the sense of section 4.1: it can have a QC, or a
// payment that can have one reaches it by prev within one generation and committee.
func (w *world) isCertifiedOrReached(p *payment) bool {
	return p.isCertifiable() || slices.ContainsFunc(w.payments.bySender[p.Sender], func(next *payment) bool {
		return next.Prev == p.id && next.Seq == p.Seq+1 && next.Restart == p.Restart && next.CommitteeID == p.CommitteeID && w.isCertifiedOrReached(next)
	})
}

// transactionFault returns a rule of section 4.7 that forbids a validator's transaction in ordinary accounts, or "".
func (w *world) transactionFault(s *submission) string {
	p := s.payments[0]
	if !w.isCertifiedOrReached(p) && !p.forged {
		return "it is not certified"
	}
	for _, id := range p.Parents {
		parent := w.payments.byID[id]
		if parent == nil || w.chain.executed[id] == nil || !w.isHonestPayment(p) || !w.isHonestPayment(parent) {
			continue
		}
		if slices.ContainsFunc(parent.submissions, func(o *submission) bool { return o.request == s.request }) {
			return "its parent is in the same request"
		}
		if !w.fifo && w.pendingAt(s.at)(parent) && len(w.epochs) == 1 && isBefore(parent.proved[s.host], s.at) {
			return "its parent has no receipt"
		}
	}
	voided := make(map[*payment]bool)
	for _, e := range append(s.earlier(s.host.submissions), s) {
		if e.unfunded && e.height == s.height && e.payments[0].Sender == p.Sender {
			voided[e.payments[0]] = true
		}
	}
	switch voted := p.votes[slices.Index(p.epoch.members, s.host)] != nil; {
	case !s.host.awake(s.at.Add(-w.viewLag()), s.at):
	case s.paused && s.host.stranded.touch(s.at, s.at): // it reads balances at an old block
	case w.fees && len(voided) > maxUnchecked:
		return "its payer has moved the money away"
	case s.unfunded && p.Seq > 0 && !voted && s.host.awake(p.seen, s.at.Add(time.Second)):
		return "it has not voted for it, and the payer's balance does not cover it"
	}
	return ""
}

// isHonestPayment reports whether a payment is from an honest wallet that has had its account to itself.
func (w *world) isHonestPayment(p *payment) bool {
	payer := w.hosts[w.names[p.Sender]]
	return payer != nil && payer.soleWriter()
}

// batchFault returns a rule of section 11 that forbids a validator's batch, or "".
func (w *world) batchFault(s *submission) string {
	h, since := s.host, s.at.Add(-w.viewLag())
	isRepeated := func(e *submission) bool { // a batch that succeeds lets the next ones grow again
		return e.starved && e.gas == s.gas && slices.Equal(e.payments, s.payments) && e.height < s.height && w.reverted(e) &&
			h.awake(e.at, s.at) && !w.executedBetween(e.at.Add(-w.viewLag()), s.at)
	}
	switch {
	case s.gas > maxBatchGas:
		return "its gas limit is too high"
	case w.reverted(s) && !s.starved:
		return "the batch reverts"
	case s.starved && len(s.payments) > 1 && !w.crowded && slices.ContainsFunc(s.earlier(h.submissions), isRepeated):
		return "the same batch has reverted before"
	case s.tip > usualTip && !w.crowded && h.awake(s.boot.from.Add(time.Millisecond), s.at):
		return "its tip is raised while the blocks have room"
	}
	for _, p := range s.payments {
		before := s.earlier(p.submissions)
		isNext := w.pendingAt(s.at)(p) && (p.Seq == 0 || !w.slotFreeAt(p.Sender, p.Seq-1, since))
		switch n := len(before); {
		case n >= 3 && before[n-3].height == s.height:
			return "it has sent " + short(p.id) + " three times since the last block"
		case n >= 1 && isNext && len(p.Parents) == 0 && w.chain.periods(p.Sender, frozen).cover(since, s.at) && h.awake(since, s.at) &&
			!slices.ContainsFunc(s.earlier(h.submissions), func(e *submission) bool { return e.height+2 >= s.height && !slices.Contains(before, e) }):
			return "the vault has skipped " + short(p.id) + " before, and still does"
		case n >= 1 && max(s.tip, before[n-1].tip) == usualTip && w.wealthy() && s.gas > vaultlist.BlockGas-4*burnedGas &&
			s.height >= before[n-1].height+2 && s.at.Sub(before[n-1].at) >= 2*w.blockTime && // the tip changes once per turn
			w.contested.cover(before[n-1].at.Add(-w.blockTime), s.at) && h.sound(before[n-1].at, s.at) && !w.halts.touch(before[n-1].at, s.at):
			return "other calls have displaced " + short(p.id) + " at this tip"
		}
	}
	before := s.earlier(h.submissions)
	if len(before) == 0 || w.crowded || !w.wealthy() {
		return ""
	}
	last := before[len(before)-1]
	stillOpen := func(p *payment) bool {
		return w.pendingAt(s.at)(p) && timeOf(p.ValidBefore).After(s.at) && !w.mayBeVoid(p)
	}
	switch lately := s.at.Add(-w.blocks(6)); {
	case last.height == s.height && last.gas > s.gas && h.sound(lately, s.at) && slices.ContainsFunc(last.payments, stillOpen):
		return "it could overtake the previous batch, whose gas limit is higher"
	case slices.Contains(s.payments, last.payments[0]) && len(s.payments) > 1 && s.gas >= max(last.gas, 1_200_000) && last.tip == s.tip &&
		last.height+2 <= s.height && h.muted.cover(last.at, s.at) && w.receipt(last.hash) == nil &&
		h.awake(lately, s.at) && !w.executedBetween(last.at.Add(-2*time.Second), s.at):
		return "a batch of that size has missed its turn"
	}
	return ""
}

type receipt struct{ Status hexutil.Uint64 }

// receipt returns a transaction's receipt, or nil if the chain has none.
func (w *world) receipt(hash common.Hash) (r *receipt) {
	if err := w.node.Call(&r, "eth_getTransactionReceipt", hash); err != nil && !w.has(kindPruning) {
		w.failLocked(checkSimulator, "reading a receipt: %v", err)
	}
	return r
}

func (w *world) reverted(s *submission) bool {
	r := w.receipt(s.hash)
	return r != nil && r.Status == 0
}

// executedBetween reports whether the chain has executed a payment between two times.
func (w *world) executedBetween(from, to time.Time) bool {
	return slices.ContainsFunc(w.payments.all, func(p *payment) bool { return w.pendingAt(from)(p) && !w.pendingAt(to)(p) })
}

package simulator

import (
	"crypto/ecdsa"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// dishonestPayer signs arbitrary envelopes, and sends them to any validators at any time. It knows every payment and
// vote.
func dishonestPayer(w *world, e event, d dice) {
	s := w.newStranger(e.name("stranger"))
	if s == nil {
		return
	}
	defer s.close()
	odd := pick(d, 3, 10, 25) // the chance in percent that a field is unusual
	for end := time.Now().Add(max(e.length, w.length-e.at)); time.Now().Before(end) && w.sleep(pick(d, 0, w.roundTrip*3, time.Second, 3*time.Second)); {
		key := pick(d, w.accomplices...)
		var earlier []*payment
		w.locked(func() { earlier = slices.DeleteFunc(slices.Clone(w.payments.bySender[addressOf(key)]), w.isOld) })
		validators := w.honest(p2p.RoleValidator)
		switch n := d.IntN(20); {
		case n < 4 && len(earlier) > 0:
			s.deliver(d, pick(d, earlier...), some(d, validators, 70))
		case n < 8:
			s.equivocate(d, key, odd)
		default:
			s.deliver(d, w.sign(key, w.invent(d, key, odd)), some(d, validators, pick(d, 60, 100, 100)))
		}
	}
}

// equivocate sends two payments for one slot, each to a part of the validators. The first often lacks only one vote.
// Its payee receives all votes that the payer knows, including those that a dishonest validator has sent to nobody.
func (s *stranger) equivocate(d dice, key *ecdsa.PrivateKey, odd int) {
	w := s.world
	first, second := w.invent(d, key, odd), w.invent(d, key, odd)
	validators := some(d, w.honest(p2p.RoleValidator), 100)
	part := pick(d, len(validators)-1, w.fewestVoters(validators), between(d, 0, len(validators)))
	p := w.sign(key, first)
	s.deliver(d, p, validators[:part])
	s.deliver(d, w.sign(key, second), validators[part:])
	if p != nil && d.chance(70) && w.sleep(4*w.roundTrip) {
		var votes []*fastpay.Certificate
		w.locked(func() { votes = p.certificates() })
		w.handToPayee(p, votes)
	}
}

// fewestVoters returns how many of the first validators form a quorum together with the dishonest ones.
func (w *world) fewestVoters(validators []*host) (n int) {
	w.locked(func() {
		e := w.activeEpoch()
		votes := func(i int) bool { return e.members[i].dishonest || slices.Contains(validators[:n], e.members[i]) }
		for n < len(validators) && !isQuorum(e.committee, votes) {
			n++
		}
	})
	return n
}

// collude equivocates a few times with payments that are otherwise valid, while a validator is dishonest.
func (w *world) collude(name string, d dice) {
	s := w.newStranger(name)
	if s == nil {
		return
	}
	defer s.close()
	for i := 0; i < 4 && w.sleep(time.Second); i++ {
		s.equivocate(d, w.accomplices[i%2], 0)
	}
}

// payThrough sends one long-lived payment to a single validator, and never repeats it.
func (w *world) payThrough(h *host, name string, d dice) {
	s := w.newStranger(name)
	if s == nil {
		return
	}
	defer s.close()
	key := pick(d, w.accomplices...)
	env := w.invent(d, key, 0)
	w.locked(func() { env.ValidBefore = w.finalTime() + w.maxLife - w.seconds(1) })
	if p := w.sign(key, env); p != nil {
		s.submit(h, &wirePayment{Tx: p.tx.Encode()})
	}
}

// foreignPayer pays the dishonest payers in the network's other token, which they then cite.
func foreignPayer(w *world, e event, d dice) {
	s := w.newStranger(e.name("foreigner"))
	if s == nil {
		return
	}
	defer s.close()
	for end := time.Now().Add(e.length); time.Now().Before(end) && w.sleep(between(d, time.Second, 4*time.Second)); {
		env := w.invent(d, w.foreigner, 0)
		env.Recipient = addressOf(pick(d, w.accomplices...))
		env.Amount.SetUint64(pick[uint64](d, dollar, dollar, dollar, cent-1))
		s.deliver(d, w.sign(w.foreigner, env), w.honest(p2p.RoleValidator))
	}
}

// flood sends more short-lived payments to new accounts than a block can execute.
func flood(w *world, e event, d dice) {
	s := w.newStranger(e.name("flooder"))
	if s == nil {
		return
	}
	defer s.close()
	key := pick(d, w.accomplices...)
	w.awaitBlock()
	w.locked(func() { w.crowded = true; w.setState(addressOf(key), floods, true) })
	s.sendChain(w.invent(d, key, 0), key, 330, func() common.Address { return newAddress(d) })
	w.sleep(w.blocks(4))
	w.locked(func() { w.setState(addressOf(key), floods, false) })
}

// relay has two payers pass all their money back and forth, each as soon as the last payment has its QC.
func relay(w *world, e event, d dice) {
	s := w.newStranger(e.name("relay"))
	if s == nil {
		return
	}
	defer s.close()
	w.awaitBlock()
	for i := range maxDepth + 4 {
		key := w.accomplices[i%2]
		env := w.invent(d, key, 0)
		var p *payment
		w.locked(func() { p = w.lastRelayed(env.Sender) })
		env.Recipient, env.Payout = addressOf(w.accomplices[1-i%2]), false
		if p != nil {
			env.Parents, env.ValidBefore = []fastpay.ID{p.id}, p.ValidBefore
		}
		w.locked(func() { env.Amount.SetUint64(uint64(max(1, w.leftAfterPath(&env)))) })
		if p = w.sign(key, env); p == nil {
			return
		}
		for _, h := range w.honest(p2p.RoleValidator) {
			s.submit(h, &wirePayment{Tx: p.tx.Encode()})
		}
		w.sleep(2*w.roundTrip - time.Millisecond)
	}
}

// lastRelayed returns the newest certified payment that an account can cite, or nil. mu must be held.
func (w *world) lastRelayed(to common.Address) *payment {
	for _, p := range slices.Backward(w.payments.all) {
		if p.Recipient == to && p.isCertifiable() && w.isPending(p) && !p.Payout && p.Asset == w.assetOf(to) {
			return p
		}
	}
	return nil
}

// leftAfterPath returns the largest amount that an envelope can pay if all cited payments count. mu must be held.
func (w *world) leftAfterPath(env *fastpay.Envelope) int64 {
	left, cited := w.balance(env.Sender)-int64(env.Fee.Uint64()), slices.Clone(env.Parents)
	for _, prev := range w.predecessors(&payment{Envelope: *env}) {
		left, cited = left-prev.debit(), append(cited, prev.Parents...)
	}
	for _, credit := range w.payments.all {
		if slices.Contains(cited, credit.id) && w.chain.executed[credit.id] == nil {
			left += int64(credit.Amount.Uint64())
		}
	}
	return left
}

// sendChain sends a number of small payments to all validators. The first has the position and the parents of env.
func (s *stranger) sendChain(env fastpay.Envelope, key *ecdsa.PrivateKey, count int, payee func() common.Address) {
	const perRequest = 16
	w := s.world
	env.Amount.SetOne()
	env.Payout, env.ValidBefore = false, min(env.ValidBefore, chainNow()+w.minSettle+3)
	var items []*wirePayment
	for i := range count {
		env.Recipient = payee()
		p := w.sign(key, env)
		if p == nil {
			return
		}
		env.Seq, env.Prev, env.Parents = env.Seq+1, p.id, nil
		if items = append(items, &wirePayment{Tx: p.tx.Encode()}); len(items) == perRequest || i == count-1 {
			for _, h := range w.honest(p2p.RoleValidator) {
				s.submit(h, items...)
			}
			items = nil
			w.sleep(w.roundTrip + 25*time.Millisecond)
		}
	}
}

// isOld reports whether a payment has been useless for some time. mu must be held.
func (w *world) isOld(p *payment) bool { return !w.isPending(p) && time.Since(p.seen) > 20*time.Second }

// sign signs and records a payment. It returns nil if the envelope is malformed.
func (w *world) sign(key *ecdsa.PrivateKey, env fastpay.Envelope) (p *payment) {
	w.locked(func() {
		epoch := w.epochOf(env.CommitteeID)
		tx, err := epoch.rules.SignTx(env, key)
		if err != nil {
			w.result.counts["malformed envelopes"]++
			return
		}
		p = w.record(tx, epoch.committee)
	})
	return p
}

// invent returns an envelope that is usually valid and often spends all of its payer's money. Each field has an unusual
// value with a chance of odd percent.
func (w *world) invent(d dice, key *ecdsa.PrivateKey, odd int) (env fastpay.Envelope) {
	w.locked(func() {
		active := w.activeEpoch()
		if d.chance(odd) {
			active = pick(d, slices.DeleteFunc(slices.Clone(w.epochs), func(e *epoch) bool { return !e.active })...)
		}
		c := active.committee
		env = fastpay.Envelope{ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: w.assetOf(addressOf(key)), Sender: addressOf(key), MaxFee: active.rules.MaxFeeFor(c)}
		path := w.inventPosition(d, &env, odd)
		credits := w.inventParents(d, &env, path, odd)
		w.inventExpiry(d, &env, credits, odd)
		w.inventTransfer(d, &env, path, credits, odd)
		if !d.chance(odd) {
			env.ValidBefore = min(env.ValidBefore, active.end)
		}
	})
	return env
}

// inventPosition chooses the slot, the predecessor and the generation, and returns the unexecuted predecessors.
func (w *world) inventPosition(d dice, env *fastpay.Envelope, odd int) (path []*payment) {
	own, lane, used := w.payments.bySender[env.Sender], env.Lane(), w.chain.lanes[env.Sender]
	env.Seq, env.Prev = uint64(len(used)), lane.Genesis()
	if len(used) > 0 {
		env.Prev = used[len(used)-1].position
		if last := w.payments.byID[env.Prev]; last != nil {
			env.Restart = last.Restart
		}
	}
	restart := func(at uint64) { env.Restart, env.Prev = at, lane.Restart(env.Seq, at) }
	for hasVotes := d.chance(70); !d.chance(odd); {
		next := slices.DeleteFunc(slices.Clone(own), func(p *payment) bool {
			opens := len(path) == 0 && p.Prev == lane.Restart(p.Seq, p.Restart)
			return p.Seq != env.Seq || p.Prev != env.Prev && !opens || hasVotes && len(p.votes) == 0
		})
		valid := slices.DeleteFunc(slices.Clone(next), func(p *payment) bool { return !w.isPending(p) })
		if certified := slices.DeleteFunc(slices.Clone(valid), func(p *payment) bool { return !p.isCertifiable() }); len(certified) > 0 && !d.chance(odd) {
			valid = certified
		}
		if len(valid) == 0 && len(next) > 0 && d.chance(2*odd) {
			valid = next // it builds on an expired payment
		}
		if len(valid) == 0 {
			if len(next) > 0 && len(path) == 0 {
				restart(w.finalTime())
			}
			break
		}
		p := pick(d, valid...)
		path, env.Seq, env.Prev, env.Restart = append(path, p), p.Seq+1, p.id, p.Restart
	}
	if !d.chance(odd) {
		return path
	}
	times := []uint64{w.finalTime(), w.finalTime() - 5, chainNow() + 10}
	for _, p := range own[max(0, len(own)-3):] {
		times = append(times, p.ValidBefore)
	}
	switch d.IntN(5) {
	case 0:
		env.Seq = pick(d, env.Seq+1, env.Seq+3, max(env.Seq, 1)-1)
	case 1:
		env.Prev = pick(d, append(recentIDs(own), lane.Genesis())...)
	case 2:
		env.Restart = pick(d, append(times, 0)...)
	case 3:
		restart(pick(d, times...))
	default:
		env.Seq, path = uint64(len(used)), nil
		restart(pick(d, times...))
	}
	return path
}

// recentIDs returns the ids of the last few payments.
func recentIDs(payments []*payment) (ids []fastpay.ID) {
	for _, p := range payments[max(0, len(payments)-6):] {
		ids = append(ids, p.id)
	}
	return ids
}

// inventParents chooses the cited payments, and returns the unexecuted ones that the payment or its path cites.
func (w *world) inventParents(d dice, env *fastpay.Envelope, path []*payment, odd int) (credits []*payment) {
	for _, p := range w.payments.all {
		if p.Recipient == env.Sender && !w.isOld(p) && (p.isCertifiable() && w.isPending(p) && !p.Payout && d.chance(80) || d.chance(odd)) {
			env.Parents = append(env.Parents, p.id)
		}
	}
	if d.chance(odd) {
		env.Parents = append(env.Parents, pick(d, append(recentIDs(w.payments.all), number(d.Uint64()))...))
	}
	slices.SortFunc(env.Parents, common.Hash.Cmp)
	env.Parents = slices.Compact(env.Parents)
	env.Parents = env.Parents[:min(len(env.Parents), fastpay.MaxParents)]
	cited := slices.Clone(env.Parents)
	for _, p := range path {
		cited = append(cited, p.Parents...)
	}
	for _, id := range cited {
		if p := w.payments.byID[id]; p != nil && (w.chain.executed[id] == nil && !slices.Contains(credits, p) || d.chance(odd)) {
			credits = append(credits, p)
		}
	}
	return credits
}

func (w *world) inventExpiry(d dice, env *fastpay.Envelope, credits []*payment, odd int) {
	now, longest := chainNow(), w.finalTime()+w.maxLife
	env.ValidBefore = pick(d, now+w.minSettle+2, now+w.minSettle+2, min(longest, now+w.defaultLife), longest-w.seconds(1))
	if !d.chance(odd) {
		for _, p := range credits {
			if p.ValidBefore > now {
				env.ValidBefore = min(env.ValidBefore, p.ValidBefore)
			}
		}
	}
	if d.chance(odd) {
		env.ValidBefore = pick(d, now-1, now+2, now+w.minSettle/2, longest+2, longest+20)
	}
}

// inventTransfer chooses the payee, the amount and the fee.
func (w *world) inventTransfer(d dice, env *fastpay.Envelope, path, credits []*payment, odd int) {
	wallet := w.hosts[pick(d, w.wallets...).name].wallet.address
	other := addressOf(w.accomplices[0])
	if other == env.Sender {
		other = addressOf(w.accomplices[1])
	}
	env.Recipient = pick(d, wallet, wallet, wallet, other, other, other, addressOf(w.bystanders[0]))
	env.Payout = w.inVault() && d.chance(10)
	if d.chance(odd) {
		env.Recipient = pick(d, w.vault(), env.Sender, newAddress(d))
	}
	fee := w.highestFee()
	if d.chance(odd) {
		fee = pick(d, 0, fee/10, w.baseFee(), w.baseFee(), 3*fee)
	}
	funds := w.balance(env.Sender) - int64(fee)
	for _, p := range credits {
		funds += int64(p.Amount.Uint64())
	}
	for _, p := range path {
		if !d.chance(odd) {
			funds -= p.debit()
		}
	}
	amount := pick(d, funds, funds/2, funds/10, funds/10, cent)
	if env.Recipient == other {
		amount = pick(d, funds, funds, amount)
	}
	if d.chance(odd) {
		amount = pick(d, funds+1, funds+int64(fee), 2*funds)
	}
	env.Amount.SetUint64(uint64(max(1, amount)))
	env.Fee.SetUint64(fee)
}

package simulator

import (
	"context"
	"crypto/ecdsa"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// dishonestPayer signs arbitrary envelopes, and sends them to any validators at any time. It knows every payment and
// vote.
func dishonestPayer(w *world, e event, d dice) {
	s := w.newStranger(fmt.Sprintf("stranger-%d", e.number))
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
		case n < 8: // two payments for one slot, each for a part of the validators
			first, second := w.invent(d, key, odd), w.invent(d, key, odd)
			validators = some(d, validators, 100)
			part := between(d, 0, len(validators))
			s.deliver(d, w.sign(key, first), validators[:part])
			s.deliver(d, w.sign(key, second), validators[part:])
		case n == 8:
			s.sendMalformed(d, w.sign(key, w.invent(d, key, odd)), pick(d, validators...))
		default:
			s.deliver(d, w.sign(key, w.invent(d, key, odd)), some(d, validators, pick(d, 60, 100, 100)))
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
		env = fastpay.Envelope{ChainID: c.ChainID(), CommitteeID: c.ID(), Asset: testnet.Asset, Sender: addressOf(key), MaxFee: active.rules.MaxFeeFor(c)}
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
		if len(valid) == 0 && len(next) > 0 && d.chance(odd) {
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
	if w.inVault() && d.chance(odd) {
		env.Recipient = pick(d, w.vault(), env.Sender, newAddress(d))
	}
	fee := w.highestFee()
	if d.chance(odd) {
		fee = pick(d, 0, fee/10, 3*fee)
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

// outflow uses a dishonest payer's account without the network: it moves the money away, uses the lane's slot, or exits
// the vault.
func outflow(w *world, _ event, d dice) {
	key := pick(d, w.accomplices...)
	account := addressOf(key)
	w.awaitAcceptance()
	if w.inVault() {
		contract := w.vault()
		w.transact(key, tx76.Call{To: &contract, Input: w.vaultVersion.EncodeRequestExit(testnet.Asset, account)})
		if w.sleep(time.Duration(w.maxLife)*time.Second + w.blocks(1)) {
			w.enact(key, tx76.Call{To: &contract, Input: w.vaultVersion.EncodeCompleteExit(testnet.Asset, account)})
		}
		return
	}
	var balance, nonce uint64
	w.locked(func() {
		w.setState(account, strayed, true)
		balance, nonce = uint64(w.balance(account)), w.chain.nonce(account)
	})
	input := tempo.EncodeTransfer(addressOf(w.bystanders[1]), uint256.NewInt(pick(d, 1, balance/2, balance)))
	tx := w.newTransaction(1_000_000, 5*gwei, tx76.Call{To: &testnet.Asset, Input: input})
	if d.chance(50) {
		tx.NonceKey, tx.Nonce = w.laneOf(account).NonceKey(w.rules.Committees()[0]), nonce
	}
	w.log("%s sends its own transaction: %s", w.names[account], errorText(w.send(tx, key)))
}

// stranger is a peer that sends arbitrary bytes.
type stranger struct {
	world    *world
	raw      *p2ptest.Raw
	requests sync.WaitGroup
}

// newStranger returns a stranger that is connected to the reachable validators, or nil if the run has failed.
func (w *world) newStranger(name string) *stranger {
	raw, err := p2ptest.NewRaw(w.links.Host(name), w.network.File().Digest(), w.rules.Committees()[0].ID())
	if !w.must(err) {
		return nil
	}
	s := &stranger{world: w, raw: raw}
	for _, h := range w.honest(p2p.RoleValidator) {
		s.submit(h, nil)
	}
	return s
}

func (s *stranger) close() {
	s.requests.Wait()
	s.world.must(s.raw.Close())
}

// wirePayment is an item of a tx message or a submit request.
type wirePayment struct {
	Tx      rlp.RawValue
	Parents []rlp.RawValue
}

// deliver sends a payment to some validators, with any QCs. It does nothing if p is nil.
func (s *stranger) deliver(d dice, p *payment, to []*host) {
	if p == nil {
		return
	}
	item := wirePayment{Tx: p.tx.Encode()}
	s.world.locked(func() {
		for _, id := range some(d, append([]fastpay.ID{p.Prev}, p.Parents...), 70) {
			if known := s.world.payments.byID[id]; known != nil && len(item.Parents) < fastpay.MaxParents {
				if qc := anyQC(d, known); qc != nil {
					item.Parents = append(item.Parents, qc.Encode())
				}
			}
		}
	})
	if d.chance(15) {
		s.publish(p.CommitteeID, "tx", []wirePayment{item})
		return
	}
	for _, h := range to {
		s.submit(h, &item)
	}
}

// anyQC returns a payment's QC, or sometimes one with too few or repeated votes. It returns nil if there is none. mu must
// be held.
func anyQC(d dice, p *payment) *fastpay.QC {
	if qc := p.qc(); qc != nil || len(p.votes) == 0 || d.chance(70) {
		return qc
	}
	votes := p.certificates()
	for repeat := d.chance(50); repeat && len(votes) < p.epoch.committee.Len(); {
		votes = append(votes, votes[len(votes)-1])
	}
	return fastpay.NewQC(p.epoch.committee, p.tx, votes)
}

// sendMalformed sends a payment with a field that was changed after signing. It does nothing if p is nil.
func (s *stranger) sendMalformed(d dice, p *payment, to *host) {
	if p == nil {
		return
	}
	env := p.Envelope
	pick(d,
		func() { env.ChainID++ },
		func() { env.CommitteeID[0]++ },
		func() { env.Asset[19]++ },
		func() { env.Amount.SubUint64(&env.Amount, 1) },
		func() { env.Sender = s.world.host(s.world.wallets[0].name).wallet.address },
	)()
	tx, err := rlp.EncodeToBytes([]any{&env, p.tx.Signature()})
	if s.world.must(err) {
		s.submit(to, &wirePayment{Tx: tx})
	}
}

func (s *stranger) publish(committee common.Hash, kind string, value any) {
	data, err := rlp.EncodeToBytes(value)
	if s.world.must(err) {
		s.world.must(s.raw.PublishValue(context.Background(), fastpay.TopicPrefix(committee)+"/"+kind, data))
	}
}

// submit connects to a validator, and sends it an item unless that is nil. It does not wait.
func (s *stranger) submit(to *host, item *wirePayment) {
	w, link := s.world, s.world.links.Host(to.name)
	s.requests.Go(func() {
		ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
		defer cancel()
		if err := s.raw.Connect(ctx, link.Addr()); err != nil || item == nil {
			return // the validator may be down
		}
		request, err := rlp.EncodeToBytes([]*wirePayment{item})
		w.must(err)
		response, err := s.raw.Request(ctx, link.PeerID(), "/allegro/submit/2", request)
		if err != nil {
			w.count("unanswered requests")
			return
		}
		var results []struct {
			ID           common.Hash
			Certificates []rlp.RawValue
			Rejects      []struct {
				Code, Text string
				Retryable  bool
			}
		}
		if w.must(rlp.DecodeBytes(response, &results)) && len(results[0].Rejects) > 0 {
			w.count("code: " + results[0].Rejects[0].Code)
			w.log("%s refuses %s: %s", to.name, short(results[0].ID), results[0].Rejects[0].Text)
		}
	})
}

package simulator

import (
	"context"
	"math/big"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
)

const checkValid = "peers hold only valid messages"

// forger sends messages that can never be valid: malformed payments, QCs without a quorum's votes, evidence against
// honest peers, and objects with [flaws].
func forger(w *world, e event, d dice) {
	s := w.newStranger(e.name("forger"))
	if s == nil {
		return
	}
	defer s.close()
	s.equivocate(d, pick(d, w.accomplices...), 0) // for votes that look like evidence
	for i := 0; i < 24 && w.sleep(between(d, 0, time.Second)); i++ {
		to := pick(d, w.honest(p2p.RoleValidator)...)
		switch i % 3 {
		case 0:
			s.sendMalformed(d, to)
		case 1:
			s.sendFalseQC(d, to)
		default:
			s.slander(d)
		}
	}
	if w.hold(w.changing) { // after a committee change, there are two committees to confuse
		<-w.changing
	}
	w.gossipFlaws(e.name("gossiper"), d)
	w.proposeFlaws(d)
	w.editFiles(d)
	w.sendSelectively(e.name("visitor"), d)
}

// checkProposals checks that a validator holds no invalid proposal, and records the others.
func (w *world) checkProposals(h *host) {
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		if p.Validator == nil {
			return
		}
		proposals := p.Validator.Successions().Proposals()
		w.locked(func() {
			if slices.ContainsFunc(proposals, func(p *fastpay.Proposal) bool { return w.payments.malformed[p.Hash()] }) {
				w.failLocked(checkValid, "%s holds an invalid proposal", h.name)
			}
			for _, e := range w.epochs[1:] {
				isHeld := slices.ContainsFunc(proposals, func(p *fastpay.Proposal) bool { return p.Hash() == e.proposal })
				e.held[h.boot()] = heldSince(e.held[h.boot()], isHeld)
			}
		})
	})
}

// sendMalformed sends a payment that breaks a rule of section 1.
func (s *stranger) sendMalformed(d dice, to *host) {
	w, key := s.world, pick(d, s.world.accomplices...)
	env, victim := w.invent(d, key, 0), w.host(w.wallets[0].name).wallet.address
	env.Amount.SetOne()
	env.Note = number(d.Uint64()) // no valid payment has the same id
	var byAccessKey, highS bool
	pick(d,
		func() { byAccessKey = true },
		func() { highS = true },
		func() { env.Parents = []fastpay.ID{number(2), number(1)} },
		func() { env.Parents = []fastpay.ID{{1}, {2}, {3}, {4}, {5}, {6}, {7}, {8}, {9}} },
		func() { env.Recipient, env.Payout = env.Sender, false },
		func() { env.ChainID++ },
		func() { env.Asset[19] += 9 },
		func() { env.MaxFee.AddUint64(&env.MaxFee, 1) },
		func() { env.Amount.Clear() },
		func() { env.Recipient = pick(d, common.Address{}, testnet.Asset) },
		func() { env.Sender = victim },
		func() { key, env.Sender = to.account, addressOf(to.account) }, // a dishonest operator pays from the sponsor
	)()
	var (
		c  *fastpay.Committee
		id fastpay.ID
	)
	w.locked(func() {
		if c = w.epochOf(env.CommitteeID).committee; env.Sender != addressOf(to.account) || slices.Contains(w.epochs[0].members, to) {
			id = c.TxID(&env)
			w.payments.malformed[id] = true
		}
	})
	hash := id
	if !w.inVault() {
		hash = env.Transaction(c).SignHash()
	}
	var prefix []byte
	if byAccessKey {
		prefix = append([]byte{0x04}, env.Sender[:]...)
		hash = crypto.Keccak256Hash(prefix[:1], hash[:], env.Sender[:])
	}
	signature, err := tx76.SignSecp256k1(hash, key)
	if id != (fastpay.ID{}) && w.must(err) {
		if highS {
			new(big.Int).Sub(crypto.S256().Params().N, new(big.Int).SetBytes(signature[32:64])).FillBytes(signature[32:64])
			signature[64] = 27 + 28 - signature[64]
		}
		s.submit(to, &wirePayment{Tx: w.encode(&env, append(prefix, signature...))})
	}
}

// sendFalseQC attaches a QC to a new payment. Its votes are too few, repeated, or for another payment.
func (s *stranger) sendFalseQC(d dice, to *host) {
	w, key := s.world, pick(d, s.world.accomplices...)
	env := w.invent(d, key, 0)
	env.Amount.SetUint64(1_000 * dollar)
	unfunded := w.sign(key, env)
	var (
		subject *payment
		votes   []rlp.RawValue
	)
	w.locked(func() {
		subject = pick(d, w.payments.all[max(0, len(w.payments.all)-5):]...)
		from := subject.certificates()
		switch {
		case len(from) == 0 || unfunded == nil:
			return
		case subject.qc() != nil:
			subject = unfunded
		case d.chance(50):
			from = slices.Repeat(from[:1], subject.epoch.committee.Len())
		}
		for _, vote := range from {
			votes = append(votes, vote.Encode())
		}
	})
	if len(votes) > 0 {
		qc := w.encode(subject.CommitteeID, rlp.RawValue(subject.tx.Encode()), votes)
		s.submit(to, &wirePayment{unfunded.tx.Encode(), []rlp.RawValue{qc}})
	}
}

// slander publishes two payments of one account, or any two votes for them, as evidence. It prefers those of one slot.
func (s *stranger) slander(d dice) {
	w := s.world
	var (
		a, b   *payment
		voteA  []byte
		voteB  []byte
		active common.Hash
	)
	w.locked(func() {
		if active = w.activeEpoch().committee.ID(); len(w.payments.all) == 0 {
			return
		}
		a = pick(d, w.payments.all...)
		for _, p := range some(d, w.payments.all, 70) {
			if len(p.votes) > 0 && slices.ContainsFunc(w.payments.bySender[p.Sender], p.isRival) {
				a = p
			}
		}
		others := w.payments.bySender[a.Sender]
		if rivals := slices.DeleteFunc(slices.Clone(others), func(p *payment) bool { return !a.isRival(p) }); len(rivals) > 0 {
			others = rivals
		}
		b = pick(d, others...)
		signer := a.anyVoter(d)
		voteA, voteB = a.batchOf(signer), pick(d, b.batchOf(signer), b.batchOf(b.anyVoter(d)), a.batchOf(signer))
	})
	switch {
	case a == nil:
	case voteA != nil && voteB != nil:
		s.publish(active, "evidence", []any{uint(1), []rlp.RawValue{a.tx.Encode(), voteA}, []rlp.RawValue{b.tx.Encode(), voteB}})
	default:
		s.publish(active, "evidence", []any{uint(0), rlp.RawValue(a.tx.Encode()), rlp.RawValue(b.tx.Encode())})
	}
}

func (p *payment) isRival(other *payment) bool { return other != p && other.Seq == p.Seq }

// anyVoter returns the index of a validator that has voted for a payment, or 0 if there is none.
func (p *payment) anyVoter(d dice) int {
	if len(p.votes) == 0 {
		return 0
	}
	return pick(d, p.certificates()...).Signer()
}

// batchOf returns the CertBatch of a validator's vote, or nil unless the validator has voted for this payment alone.
func (p *payment) batchOf(signer int) []byte {
	if p.votes[signer] == nil {
		return nil
	}
	_, _, _, signature := p.votes[signer].Proof()
	batch, err := fastpay.NewBatch(p.epoch.committee, signer, []fastpay.ID{p.id}, signature[:])
	if err != nil {
		return nil
	}
	return batch.Encode()
}

// encode returns an RLP list.
func (w *world) encode(items ...any) []byte {
	data, err := rlp.EncodeToBytes(items)
	w.must(err)
	return data
}

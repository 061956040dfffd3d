//go:build e2e

package search

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/fastpay"
)

const (
	chainID     = 42431
	tickSeconds = 100 // also min_settle
	epochStart  = 1_000
	firstTick   = epochStart + tickSeconds
	epochEnd    = firstTick + 1_000*tickSeconds
	longLife    = 40 // ticks
	maxFee      = 20_000_000_000
)

var usd = common.HexToAddress("0x20c0000000000000000000000000000000000001")

func timeOf(tick uint8) uint64 { return firstTick + uint64(tick)*tickSeconds }

func tickOf(time uint64) uint8 { return uint8((time - firstTick) / tickSeconds) }

func units(amount uint16) uint256.Int { return *uint256.NewInt(uint64(amount)) }

// hashOf derives keys and transaction hashes from their descriptions.
func hashOf(description ...any) common.Hash { return sha256.Sum256(fmt.Appendln(nil, description...)) }

// network holds the keys, committees and signed payments of a universe.
type network struct {
	universe
	t          testing.TB
	rules      *fastpay.Rules
	committees []*fastpay.Committee
	voteKeys   []ed25519.PrivateKey // by signer index; the dishonest validator is last
	keys       [len(accountNames)]*ecdsa.PrivateKey
	addresses  [len(accountNames)]common.Address

	payments []*payment
	byID     map[fastpay.ID]int
	byName   map[string]int
}

// payment is a signed payment with the evidence that can exist for it.
type payment struct {
	spec
	below    int // index of the payment that prev names, or -1
	parents  set
	byWallet bool // the honest payer has signed it

	tx    *fastpay.Tx
	votes []*fastpay.Batch // by signer index
	qcs   [2]*fastpay.QC   // with different signers, if possible

	// The payments that, together with this one, convict their payer or a validator that votes for both.
	convictsPayer, convictsValidator set
}

func newNetwork(t testing.TB, u universe) *network {
	if u.honest == nil {
		u.honest, u.dishonest = []uint64{1, 1, 1}, 1
	}
	u.maxLife = cmp.Or(u.maxLife, longLife)
	n := &network{universe: u, t: t, byID: make(map[fastpay.ID]int), byName: make(map[string]int)}
	for a := range n.keys {
		key, err := crypto.ToECDSA(hashOf("account", a).Bytes())
		n.must(err)
		n.keys[a], n.addresses[a] = key, crypto.PubkeyToAddress(key.PublicKey)
	}
	if members := n.newMembers(); u.vault {
		n.appointInVault(members)
	} else {
		n.appoint(members)
	}
	for _, p := range u.payments {
		n.add(p, n.sign(n.envelope(p), p.from))
	}
	return n
}

func (n *network) must(err error) {
	if err != nil {
		n.t.Helper()
		n.t.Fatal(err)
	}
}

// newMembers creates the validators' keys.
func (n *network) newMembers() []fastpay.Member {
	weights := slices.Clone(n.honest)
	if n.dishonest > 0 {
		weights = append(weights, n.dishonest)
	}
	for i := range weights {
		n.voteKeys = append(n.voteKeys, ed25519.NewKeyFromSeed(hashOf("validator", i).Bytes()))
	}
	public := func(key ed25519.PrivateKey) []byte { return key.Public().(ed25519.PublicKey) }
	slices.SortFunc(n.voteKeys, func(a, b ed25519.PrivateKey) int { return bytes.Compare(public(a), public(b)) })
	members := make([]fastpay.Member, len(weights))
	for i, key := range n.voteKeys {
		members[i] = fastpay.Member{Key: [32]byte(public(key)), Weight: weights[i]}
	}
	return members
}

// appoint creates the committees and the rules of ordinary accounts.
func (n *network) appoint(members []fastpay.Member) {
	times := []uint64{epochStart, epochEnd}
	if n.handover > 0 {
		times = []uint64{epochStart, timeOf(n.handover), epochEnd}
	}
	for epoch := 1; epoch < len(times); epoch++ {
		c, err := fastpay.NewCommittee(chainID, uint64(epoch), times[epoch-1], times[epoch], fastpay.PaymentLane, members)
		n.must(err)
		n.committees = append(n.committees, c)
	}
	n.rules = n.newRules()
}

// newRules returns the rules of a network file that lists the committees.
func (n *network) newRules() *fastpay.Rules {
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: n.committees, Assets: []fastpay.Asset{{Address: usd, MinAmount: units(1)}}, MaxFees: []uint256.Int{*uint256.NewInt(maxFee)},
		MinSettle: tickSeconds, DefaultLife: uint64(max(n.life, 2)) * tickSeconds, MaxLife: uint64(n.maxLife) * tickSeconds,
	})
	n.must(err)
	return rules
}

func (n *network) lane(a account) fastpay.Lane {
	return fastpay.Lane{ChainID: chainID, Asset: usd, Sender: n.addresses[a]}
}

// index returns the index of a named payment.
func (n *network) index(name string) int {
	i, ok := n.byName[name]
	if !ok {
		n.t.Fatalf("payment %q is not defined before its use", name)
	}
	return i
}

func (n *network) envelope(p spec) fastpay.Envelope {
	lane, c := n.lane(p.from), n.committees[p.committee]
	e := fastpay.Envelope{
		ChainID: chainID, CommitteeID: c.ID(), Asset: usd, Sender: lane.Sender, Seq: uint64(p.seq), Recipient: n.addresses[p.to],
		Amount: units(p.amount), MaxFee: n.rules.MaxFeeFor(c), ValidBefore: timeOf(p.expiry), Note: fastpay.NoteHash(p.name),
		Fee: units(p.fee), Payout: p.payout,
	}
	if p.restart > 0 {
		e.Restart = timeOf(p.restart)
	}
	switch {
	case p.prev == genesis:
		e.Prev = lane.Genesis()
	case p.prev == restart:
		e.Prev = lane.Restart(e.Seq, e.Restart)
	case p.prev == foreign:
		e.Prev = lane.Foreign(e.Seq-1, foreignHash(p.from, p.seq-1))
	case strings.HasPrefix(p.prev, reverted):
		e.Prev = lane.Foreign(e.Seq-1, n.payments[n.index(p.prev[len(reverted):])].chainHash())
	default:
		e.Prev = n.payments[n.index(p.prev)].tx.ID()
	}
	for name := range strings.FieldsSeq(p.cites) {
		e.Parents = append(e.Parents, n.payments[n.index(name)].tx.ID())
	}
	slices.SortFunc(e.Parents, fastpay.ID.Cmp)
	return e
}

// foreignHash returns the hash of the foreign transaction that can take a slot.
func foreignHash(a account, seq uint8) common.Hash { return common.Hash{0xff, byte(a), seq} }

// chainHash returns the hash of the transaction that submits the payment.
func (p *payment) chainHash() common.Hash {
	h := p.tx.ID()
	h[0]++
	return h
}

func (n *network) sign(e fastpay.Envelope, payer account) *fastpay.Tx {
	tx, err := n.rules.SignTx(e, n.keys[payer])
	n.must(err)
	return tx
}

// add adds a payment to the universe.
func (n *network) add(description spec, tx *fastpay.Tx) *payment {
	i, p := len(n.payments), &payment{spec: description, below: -1, tx: tx}
	if i == maxPayments {
		n.t.Fatalf("a universe has at most %d payments", maxPayments)
	}
	if below, ok := n.byName[p.prev]; ok {
		p.below = below
	}
	for name := range strings.FieldsSeq(p.cites) {
		p.parents |= only(n.index(name))
	}
	n.signVotes(p)
	for j, other := range n.payments {
		if _, err := fastpay.NewPayerEvidence(tx, other.tx); err == nil {
			p.convictsPayer |= only(j)
			other.convictsPayer |= only(i)
		}
		if _, err := fastpay.NewValidatorEvidence(tx, p.votes[0], other.tx, other.votes[0]); err == nil {
			p.convictsValidator |= only(j)
			other.convictsValidator |= only(i)
		}
	}
	n.payments, n.byID[tx.ID()], n.byName[p.name] = append(n.payments, p), i, i
	return p
}

// signVotes signs every vote for a payment in advance. The search decides which of them exist.
func (n *network) signVotes(p *payment) {
	c := n.committees[p.committee]
	var certificates []*fastpay.Certificate
	for signer, key := range n.voteKeys {
		vote, err := fastpay.SignBatch(c, signer, []fastpay.ID{p.tx.ID()}, key)
		n.must(err)
		p.votes, certificates = append(p.votes, vote), append(certificates, vote.Certificate(0))
	}
	p.qcs = [2]*fastpay.QC{fastpay.NewQC(c, p.tx, certificates), fastpay.NewQC(c, p.tx, certificates[1:])}
	if p.qcs[1] == nil {
		p.qcs[1] = p.qcs[0]
	}
}

func (n *network) paymentOf(tx *fastpay.Tx) *payment { return n.payments[n.byID[tx.ID()]] }

// all returns the payments that have been added.
func (n *network) all() set { return only(len(n.payments)) - 1 }

// certifiedBy returns the payments for which a QC can be assembled, given the votes of each honest validator.
func (n *network) certifiedBy(votes []set) (certified set) {
	var voted set
	for _, v := range votes {
		voted |= v
	}
	for i := range voted.all() {
		weight := n.dishonest
		for validator, v := range votes {
			if v.has(i) {
				weight += n.honest[validator]
			}
		}
		if weight >= n.committees[n.payments[i].committee].Quorum() {
			certified |= only(i)
		}
	}
	return certified
}

// names lists the payments of a set.
func (n *network) names(s set) string { return n.list(slices.Collect(s.all())) }

// list lists payments in order.
func (n *network) list(order []int) string {
	names := make([]string, len(order))
	for k, i := range order {
		names[k] = n.payments[i].name
	}
	return "[" + strings.Join(names, " ") + "]"
}

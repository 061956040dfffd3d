package fastpay

import (
	"crypto/ed25519"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

var theVault = common.Address{0xaa, 1}

// newVaultNetwork returns a network of four validators whose money is in a vault.
func newVaultNetwork(t testing.TB) *network {
	t.Helper()
	n := newNetwork4(t)
	var all []Member
	for i := range n.c.Len() {
		m := n.c.Member(i)
		voter, err := VaultKey(n.keys[n.c.ID()][i])
		noError(t, err)
		m.NodeKey = VaultVoter(voter)
		all = append(all, m)
	}
	c, err := NewVaultCommittee(testChainID, 1, epochStart, epochEnd, theVault, all)
	noError(t, err)
	n.keys[c.ID()] = n.keys[n.c.ID()]
	n.c = c
	cfg := n.cfg
	cfg.Committees = []*Committee{c}
	n.Rules, err = NewRules(cfg)
	noError(t, err)
	return n
}

// noMaxFee clears max_fee, as a vault requires.
func noMaxFee(e *Envelope) { e.MaxFee.Clear() }

// ballots returns each validator's votes for payments.
func (n *network) ballots(t testing.TB, ids ...ID) []*Batch {
	t.Helper()
	var out []*Batch
	for i := range n.c.Len() {
		b, err := SignBatch(n.c, i, ids, n.keys[n.c.ID()][i])
		noError(t, err)
		out = append(out, b)
	}
	return out
}

// The messages of a vault network survive a round trip and verify.
func TestVaultVotesAndQC(t *testing.T) {
	n := newVaultNetwork(t)
	tx := n.pay(t, 0, 1, 50, noMaxFee, func(e *Envelope) { e.Payout = true })
	again, err := n.ParseTx(tx.Encode())
	noError(t, err)
	equal(t, "tx id", again.ID(), tx.ID())
	equal(t, "payout", again.Envelope().Payout, true)
	var certificates []*Certificate
	for _, b := range n.ballots(t, tx.ID(), ID{1}, ID{0xff})[:3] {
		got, err := n.ParseBatch(b.Encode())
		noError(t, err)
		i, _ := got.indexOf(tx.ID())
		x, err := n.ParseExcerpt(got.Excerpt([]int{i}).Encode())
		noError(t, err)
		certificates = append(certificates, x.Certificate(0))
		forged := b.Encode()
		forged[len(forged)-1] ^= 1
		if _, err := n.ParseBatch(forged); err == nil {
			t.Error("a batch with another signature is taken")
		}
	}
	qc, err := n.ParseQC(NewQC(n.c, tx, certificates).Encode())
	noError(t, err)
	equal(t, "weight", qc.Weight(), uint64(3))
	if _, err := verifyCertificate(n.c, ID{7}, certificates[0].body, nil); err == nil {
		t.Error("a vote counts for another payment")
	}
}

// The id covers every field that the contract acts on, and also the contract's address and the chain.
func TestVaultBindsEveryField(t *testing.T) {
	n := newVaultNetwork(t)
	base := n.envelope(0, 1, 50, noMaxFee)
	seen := map[ID]string{n.c.TxID(&base): "nothing"}
	for name, f := range map[string]change{
		"asset": func(e *Envelope) { e.Asset = eur }, "sender": func(e *Envelope) { e.Sender = account(5) }, "seq": func(e *Envelope) { e.Seq = 1 },
		"recipient": func(e *Envelope) { e.Recipient = account(5) }, "amount": func(e *Envelope) { e.Amount = *uint256.NewInt(51) },
		"payout": func(e *Envelope) { e.Payout = true }, "valid_before": until(7), "prev": func(e *Envelope) { e.Prev[0]++ }, "restart": func(e *Envelope) { e.Restart = 5 },
		"parents": citingIDs(2), "note": noted(3), "committee": func(e *Envelope) { e.CommitteeID[0]++ }, "chain": func(e *Envelope) { e.ChainID++ },
	} {
		e := n.envelope(0, 1, 50, noMaxFee, f)
		id := n.c.TxID(&e)
		if other, double := seen[id]; double {
			t.Errorf("another %s and another %s have one id", name, other)
		}
		seen[id] = name
	}
	other, err := NewVaultCommittee(testChainID, 1, epochStart, epochEnd, common.Address{7}, n.c.body.Members)
	noError(t, err)
	if other.ID() == n.c.ID() || other.TxID(&base) == n.c.TxID(&base) {
		t.Error("another vault has the same committee or payments")
	}
}

// A payment that the vault would not execute is refused before anybody signs or votes.
func TestVaultRefusals(t *testing.T) {
	n := newVaultNetwork(t)
	for name, f := range map[string]change{
		"a fee of the payer's": func(e *Envelope) { e.MaxFee = *uint256.NewInt(maxFee) }, "the vault as payee": func(e *Envelope) { noMaxFee(e); e.Recipient = theVault },
	} {
		if _, err := n.SignTx(n.envelope(0, 1, 5, f), payer(0)); Classify(err).Code != InvalidFormat {
			t.Errorf("%s: %v", name, err)
		}
	}
	ordinary := newNetwork4(t)
	if _, err := ordinary.SignTx(ordinary.envelope(0, 1, 5, func(e *Envelope) { e.Payout = true }), payer(0)); err == nil {
		t.Error("a payout without a vault is taken")
	}
	m := n.c.body.Members
	for name, f := range map[string]func([]Member){
		"one address twice": func(m []Member) { m[1].NodeKey = m[0].NodeKey }, "no address": func(m []Member) { m[1].NodeKey = [32]byte{} },
		"more than an address": func(m []Member) { m[1].NodeKey[0] = 1 }, "a weight of 33 bits": func(m []Member) { m[1].Weight = 1 << 32 },
	} {
		changed := append([]Member(nil), m...)
		f(changed)
		if _, err := NewVaultCommittee(testChainID, 1, epochStart, epochEnd, theVault, changed); err == nil {
			t.Errorf("a committee with %s is taken", name)
		}
	}
	if _, err := NewVaultCommittee(testChainID, 1, epochStart, epochEnd, common.Address{}, m); err == nil {
		t.Error("a committee without a vault is taken")
	}
	if _, err := NewCommittee(testChainID, 1, epochStart, epochEnd, VaultLane, m); err == nil {
		t.Error("a vault committee is made without its vault")
	}
}

// The contract executes a payment only with its own votes, so one without a QC blocks its successors.
func TestVaultRequiresAQuorumForEachPayment(t *testing.T) {
	n := newVaultNetwork(t)
	b := NewBoard(n.Rules, DefaultBoardLimits())
	first := n.pay(t, 0, 1, 5, noMaxFee)
	second := n.pay(t, 0, 1, 5, noMaxFee, on(first))
	noError(t, b.AddTx(first))
	noError(t, b.AddTx(second))
	equal(t, "a validator cosigns a payment without votes", b.MayCosign(n.c, 3, first.ID()), false)
	for _, ballot := range n.ballots(t, second.ID())[:3] {
		noError(t, b.AddBatch(ballot))
	}
	if _, complete := b.PendingClosure(second.ID()); complete {
		t.Error("a payment is submitted although its predecessor has no QC")
	}
	equal(t, "what a payee asks for", len(b.Lack(second.ID()).IDs), 1)
	listed, _ := b.PendingClosureBut(second.ID(), MaxList, nil)
	equal(t, "what members put on a list", len(listed), 2)
	equal(t, "a validator cosigns the predecessor of a certified payment", b.MayCosign(n.c, 3, first.ID()), true)
	for _, ballot := range n.ballots(t, first.ID())[:3] {
		noError(t, b.AddBatch(ballot))
	}
	order, complete := b.PendingClosure(second.ID())
	if !complete || len(order) != 2 || order[0].ID() != first.ID() {
		t.Errorf("what is handed over: %d payments, complete %t", len(order), complete)
	}
}

// A payout cannot fund payments in the vault, and an exiting account cannot pay.
func TestVaultMoneyThatLeaves(t *testing.T) {
	n := newVaultNetwork(t)
	b := NewBoard(n.Rules, DefaultBoardLimits())
	ledger := NewLedger(b, n.c)
	snap := NewSnapshot(Block{Number: 1, Time: epochStart + 1})
	fill := func(i int, balance uint64, exiting bool) {
		l := Lane{testChainID, usd, account(i)}
		snap.SetAccount(l, Account{Balance: *uint256.NewInt(balance), Tip: l.Genesis(), Exiting: exiting})
	}
	fill(0, 10, false)
	fill(1, 0, false)
	fill(2, 10, true)
	for _, pair := range [][2]int{{0, 1}, {1, 3}, {2, 3}} {
		snap.SetPolicy(Transfer{usd, account(pair[0]), account(pair[1])}, nil)
	}
	out := n.pay(t, 0, 1, 10, noMaxFee, func(e *Envelope) { e.Payout = true })
	noError(t, b.AddTx(out))
	for _, ballot := range n.ballots(t, out.ID()) {
		noError(t, b.AddBatch(ballot))
	}
	decide := func(tx *Tx) Code {
		_, err := ledger.Decide(tx, snap, snap.Block().Time)
		return Classify(err).Code
	}
	equal(t, "on money that leaves", decide(n.pay(t, 1, 3, 5, noMaxFee, citing(out))), InvalidParentQC)
	equal(t, "decision for an exiting account", decide(n.pay(t, 2, 3, 5, noMaxFee)), InsufficientFunds)
	plan, err := ledger.Plan(Lane{testChainID, usd, account(2)}, snap, nil)
	equal(t, "plan for an exiting account", Classify(err).Code, InsufficientFunds)
	equal(t, "spendable", plan.Funds.Spendable.Sign(), 0)
}

// VaultKey is deterministic, and different vote keys give different addresses. Votes are signed with it.
func TestVaultKey(t *testing.T) {
	seen := make(map[[32]byte]bool)
	for i := range byte(20) {
		key := ed25519.NewKeyFromSeed(append(make([]byte, 31), i))
		a, err := VaultKey(key)
		noError(t, err)
		b, err := VaultKey(key)
		noError(t, err)
		equal(t, "voter", VaultVoter(a), VaultVoter(b))
		if seen[VaultVoter(a)] {
			t.Error("two keys vote with one address")
		}
		seen[VaultVoter(a)] = true

		digest := common.Hash{i}
		want, err := SignForVault(digest, a)
		noError(t, err)
		got, err := vaultScheme{}.signVote(key, digest)
		noError(t, err)
		equal(t, "signature", got, want)
	}
}

const vaultVectorsFile = "testdata/vault.json"

// vaultVectors are examples of every hash and encoding that differs in a vault (section 11).
type vaultVectors struct {
	Vault     common.Address       `json:"vault"`
	Committee committeeVector      `json:"committee"`
	Body      common.Hash          `json:"body"`  // of the committee
	Seed      hexutil.Bytes        `json:"seed"`  // of the first validator's vote key
	Voter     hexutil.Bytes        `json:"voter"` // derived from Seed
	List      common.Hash          `json:"list"`  // the digest of the payments as a list
	Payments  []vaultPaymentVector `json:"payments"`
	Batch     vaultBatchVector     `json:"batch"`
	Successor common.Hash          `json:"successor"` // the succession digest if the committee succeeded itself
	QC        hexutil.Bytes        `json:"qc"`        // of the first payment
	Change    vaultChangeVector    `json:"change"`
}

type vaultPaymentVector struct {
	RLP       hexutil.Bytes `json:"rlp"` // of the envelope
	Payout    bool          `json:"payout"`
	Context   common.Hash   `json:"context"`
	TxID      ID            `json:"tx_id"`
	FastPayTx hexutil.Bytes `json:"fastpay_tx"`
}

type vaultBatchVector struct {
	IDs       []ID          `json:"ids"`
	Root      common.Hash   `json:"root"`
	Digest    common.Hash   `json:"digest"`
	Signature hexutil.Bytes `json:"signature"` // of the first validator
	Bytes     hexutil.Bytes `json:"bytes"`
}

func makeVaultVectors(t testing.TB) vaultVectors {
	n := newVaultNetwork(t)
	keys := n.keys[n.c.ID()]
	v := vaultVectors{Vault: theVault, Committee: vectorOfCommittee(n.c), Body: n.c.VaultBody(), Seed: keys[0].Seed(), Successor: VaultSuccessorDigest(n.c.ID(), n.c.ID())}
	voter := n.c.Member(0).NodeKey
	v.Voter = voter[:]
	first := n.pay(t, 0, 1, 50, noMaxFee)
	second := n.pay(t, 0, 1, 7, noMaxFee, on(first), citingIDs(3), noted(7), func(e *Envelope) { e.Payout = true })
	v.List = n.c.ListDigest([]ID{first.ID(), second.ID()})
	for _, tx := range []*Tx{first, second} {
		e := tx.Envelope()
		v.Payments = append(v.Payments, vaultPaymentVector{e.Encode(), e.Payout, e.VaultContext(), tx.ID(), tx.Encode()})
	}
	var certificates []*Certificate
	for i, b := range n.ballots(t, first.ID(), second.ID(), ID{1}) {
		if i == 0 {
			root := vaultTraits.merkle.tree(b.ids).root()
			v.Batch = vaultBatchVector{b.ids, root, n.c.scheme.voteDigest(n.c, nil, len(b.ids), root), b.signature[:], b.Encode()}
		}
		certificates = append(certificates, certificateOf(b, first.ID()))
	}
	v.QC = NewQC(n.c, first, certificates).Encode()
	v.Change = vectorOfVaultChange(t, n)
	return v
}

// The vault encodings must not change by accident, because deployed contracts read them.
func TestVaultVectors(t *testing.T) { requireGolden(t, vaultVectorsFile, " ", makeVaultVectors(t)) }

package fastpay

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

var update = flag.Bool("update", false, "rewrite the vectors in testdata")

const vectorsFile = "testdata/vectors.json"

// goldenVectors are examples of every hash and encoding of the protocol. Amounts
// are decimal strings, bytes 0x-hex.
type goldenVectors struct {
	Committees []committeeVector `json:"committees"`
	Lanes      []laneVector      `json:"lanes"`
	Payments   []paymentVector   `json:"payments"`
	Batches    []batchVector     `json:"batches"`
	Head       headVector        `json:"head"`
	Hello      helloVector       `json:"hello"`
	QC         qcVector          `json:"qc"`
	Change     changeVector      `json:"change"`
	GasChange  changeVector      `json:"gas_change"` // a change to a committee with its own gas settings
}

type committeeVector struct {
	ChainID     uint64         `json:"chain_id"`
	Epoch       uint64         `json:"epoch"`
	Start       uint64         `json:"start"`
	End         uint64         `json:"end"`
	LaneKind    uint64         `json:"lane_kind"`
	Members     []memberVector `json:"members"`
	Gas         *gasVector     `json:"gas,omitempty"` // the committee's own settings, if any
	ID          common.Hash    `json:"id"`
	Quorum      uint64         `json:"quorum"`
	TopicPrefix string         `json:"topic_prefix"`
}

type gasVector struct {
	Tip   string `json:"tip"`
	Limit uint64 `json:"limit"`
}

type memberVector struct {
	Key     hexutil.Bytes `json:"key"`
	Weight  uint64        `json:"weight"`
	NodeKey hexutil.Bytes `json:"node_key"`
}

type laneVector struct {
	Committee int            `json:"committee"` // index in committees
	Asset     common.Address `json:"asset"`
	Sender    common.Address `json:"sender"`
	ID        common.Hash    `json:"id"`
	Home      int            `json:"home"` // submitter at attempt 0
	NonceKey  common.Hash    `json:"nonce_key"`
	Genesis   common.Hash    `json:"genesis"`
	Slot      uint64         `json:"slot"` // of the two below
	ChainTx   common.Hash    `json:"chain_tx"`
	Foreign   common.Hash    `json:"foreign"`
	RestartAt uint64         `json:"restart_at"`
	Restart   common.Hash    `json:"restart"`
}

type paymentVector struct {
	ChainID     uint64         `json:"chain_id"`
	CommitteeID common.Hash    `json:"committee_id"`
	Asset       common.Address `json:"asset"`
	Sender      common.Address `json:"sender"`
	Seq         uint64         `json:"seq"`
	Prev        common.Hash    `json:"prev"`
	Recipient   common.Address `json:"recipient"`
	Amount      string         `json:"amount"`
	MaxFee      string         `json:"max_fee"`
	Parents     []ID           `json:"parents"`
	ValidBefore uint64         `json:"valid_before"`
	Restart     uint64         `json:"restart"`
	Note        common.Hash    `json:"note"`
	RLP         hexutil.Bytes  `json:"rlp"`
	TxID        ID             `json:"tx_id"`
	SignHash    common.Hash    `json:"sign_hash"` // of the chain transaction: keccak, see tempo/tx76
	FastPayTx   hexutil.Bytes  `json:"fastpay_tx"`
}

type batchVector struct {
	CommitteeID common.Hash     `json:"committee_id"`
	Key         hexutil.Bytes   `json:"key"`
	IDs         []ID            `json:"ids"`
	Leaves      []common.Hash   `json:"leaves"`
	Nodes       [][]common.Hash `json:"nodes"` // level by level above the leaves, the root last
	Root        common.Hash     `json:"root"`
	Paths       [][]common.Hash `json:"paths"`
	Digest      common.Hash     `json:"digest"`
}

type headVector struct {
	ChainID         uint64      `json:"chain_id"`
	CommitteeID     common.Hash `json:"committee_id"`
	Signer          uint64      `json:"signer"`
	Height          uint64      `json:"height"`
	Hash            common.Hash `json:"hash"`
	Time            uint64      `json:"time"`
	FinalizedHeight uint64      `json:"finalized_height"`
	FinalizedHash   common.Hash `json:"finalized_hash"`
	FinalizedTime   uint64      `json:"finalized_time"`
	Digest          common.Hash `json:"digest"`
}

type helloVector struct {
	CommitteeID common.Hash   `json:"committee_id"`
	Requester   hexutil.Bytes `json:"requester"`
	Responder   hexutil.Bytes `json:"responder"`
	Nonce       common.Hash   `json:"nonce"`
	Digest      common.Hash   `json:"digest"`
}

type qcVector struct {
	Committee int           `json:"committee"` // index in committees
	TxID      ID            `json:"tx_id"`
	Signers   []int         `json:"signers"`
	Weight    uint64        `json:"weight"`
	Bytes     hexutil.Bytes `json:"bytes"`
}

// changeVector is a committee change.
type changeVector struct {
	Before     int           `json:"before"` // index in committees
	After      int           `json:"after"`  // index in committees
	Proposal   common.Hash   `json:"proposal"`
	Succession hexutil.Bytes `json:"succession"`
}

// makeVectors builds the vectors from fixed keys and deterministic signatures.
func makeVectors(t testing.TB) goldenVectors {
	var v goldenVectors
	n := newNetwork(t, 1, 3, 2, 1, 1)
	offering, err := n.next.WithGas(Gas{*uint256.NewInt(1_000_000_000), 1_500_000})
	noError(t, err)
	committees := []*Committee{n.c, subBlockCommittee(t, 3), n.next, offering}
	for _, c := range committees {
		v.Committees = append(v.Committees, vectorOfCommittee(c))
	}
	for i, c := range committees[:2] {
		for _, from := range []int{0, 1} {
			v.Lanes = append(v.Lanes, vectorOfLane(i, c, Lane{testChainID, usd, account(from)}))
		}
		v.Lanes = append(v.Lanes, vectorOfLane(i, c, Lane{testChainID, eur, account(0)}))
	}

	first := n.pay(t, 0, 1, 50)
	huge := func(e *Envelope) { e.Amount.SetAllOne().Rsh(&e.Amount, 128) }
	second := n.pay(t, 0, 1, 1, on(first), citingIDs(3), noted(7), huge)
	for _, tx := range []*Tx{first, second, n.pay(t, 1, 0, 300, reopen(128, 1_200))} {
		v.Payments = append(v.Payments, vectorOfPayment(n.c, tx))
	}
	cfg := n.cfg
	cfg.Committees = []*Committee{n.c, offering}
	rules, err := NewRules(cfg)
	noError(t, err)
	tipping, err := rules.SignTx(n.envelope(0, 1, 50, func(e *Envelope) { e.CommitteeID = offering.ID() }), payer(0))
	noError(t, err)
	v.Payments = append(v.Payments, vectorOfPayment(offering, tipping))
	for _, size := range []int{1, 2, 3, 4, 5, 7, 8, 13} {
		v.Batches = append(v.Batches, vectorOfBatch(n.c, ids(size)))
	}

	v.Head = headVector{
		testChainID, n.c.ID(), 2, aView.Height, aView.Hash, aView.Time,
		aView.FinalizedHeight, aView.FinalizedHash, aView.FinalizedTime, HeadDigest(n.c, 2, aView),
	}
	v.Hello = helloVector{CommitteeID: n.c.ID(), Requester: []byte("requester's peer id"), Responder: []byte("responder's peer id"), Nonce: common.Hash{1, 2, 3}}
	v.Hello.Digest = HelloDigest(n.c.ID(), v.Hello.Requester, v.Hello.Responder, v.Hello.Nonce)

	qc := NewQC(n.c, second, []*Certificate{
		n.vote(t, 0, second), // a batch of one
		certificateOf(n.batch(t, n.c, 1, append(ids(6), second.ID())...), second.ID()),
		certificateOf(n.batch(t, n.c, 2, append(ids(4), second.ID())...), second.ID()),
	})
	v.QC = qcVector{TxID: second.ID(), Weight: qc.Weight(), Bytes: qc.Encode()}
	for _, c := range qc.Certificates() {
		v.QC.Signers = append(v.QC.Signers, c.Signer())
	}
	v.Change, v.GasChange = vectorOfChange(t, n, n.next, 2), vectorOfChange(t, n, offering, 3)
	return v
}

// vectorOfChange makes the network's first committee sign for next, which is at the given index in the vectors.
func vectorOfChange(t testing.TB, n *network, next *Committee, index int) changeVector {
	var seats []Seat
	for i := range next.Len() {
		seat := Seat{Name: fmt.Sprintf("new-%d", i), Sponsor: account(50 + i), Addresses: []string{fmt.Sprintf("/ip4/10.0.0.%d/tcp/9000", i+1)}}
		digest := SeatDigest(testChainID, next.Member(i), seat)
		seat.Proof = ed25519.Sign(n.keys[n.next.ID()][i], digest[:])
		seats = append(seats, seat)
	}
	p, err := decodeContent(ProposalContent(n.c, next, seats))
	noError(t, err)
	var words []Word
	for i := range 3 { // exactly a quorum
		digest := SuccessionDigest(n.c.ID(), p.Hash())
		words = append(words, Word{uint64(i), ed25519.Sign(n.keys[n.c.ID()][i], digest[:])})
	}
	s, err := n.c.ParseSuccession(n.c.NewSuccession(p, words).Encode())
	noError(t, err)
	return changeVector{Before: 0, After: index, Proposal: p.Hash(), Succession: s.Encode()}
}

func certificateOf(b *Batch, id ID) *Certificate {
	i, ok := b.indexOf(id)
	if !ok {
		panic("the batch does not name the payment")
	}
	return b.Certificate(i)
}

func vectorOfCommittee(c *Committee) committeeVector {
	v := committeeVector{
		ChainID: c.ChainID(), Epoch: c.Epoch(), Start: c.Start(), End: c.End(), LaneKind: uint64(c.LaneKind()),
		ID: c.ID(), Quorum: c.Quorum(), TopicPrefix: TopicPrefix(c.ID()),
	}
	for i := range c.Len() {
		m := c.Member(i)
		v.Members = append(v.Members, memberVector{m.Key[:], m.Weight, m.NodeKey[:]})
	}
	if gas := c.Gas(); gas != defaultGas {
		v.Gas = &gasVector{gas.Tip.Dec(), gas.Limit}
	}
	return v
}

func vectorOfLane(i int, c *Committee, l Lane) laneVector {
	const slot, restart = 300, 1_234
	chainTx := common.Hash{9}
	key := l.NonceKey(c)
	return laneVector{
		Committee: i, Asset: l.Asset, Sender: l.Sender, ID: l.ID(), Home: l.Home(c, 0), NonceKey: key.Bytes32(), Genesis: l.Genesis(),
		Slot: slot, ChainTx: chainTx, Foreign: l.Foreign(slot, chainTx), RestartAt: restart, Restart: l.Restart(slot, restart),
	}
}

func vectorOfPayment(c *Committee, tx *Tx) paymentVector {
	e := tx.Envelope()
	return paymentVector{
		e.ChainID, e.CommitteeID, e.Asset, e.Sender, e.Seq, e.Prev, e.Recipient, e.Amount.Dec(), e.MaxFee.Dec(),
		append([]ID{}, e.Parents...), e.ValidBefore, e.Restart, e.Note, encode(&e), tx.ID(), e.Transaction(c).SignHash(), tx.Encode(),
	}
}

func vectorOfBatch(c *Committee, ids []ID) batchVector {
	tree := accountTraits.merkle.tree(ids)
	v := batchVector{CommitteeID: c.ID(), Key: []byte(c.Key(0)), IDs: ids, Leaves: tree[0], Nodes: tree[1:], Root: tree.root()}
	for i := range ids {
		v.Paths = append(v.Paths, tree.appendPath(newPath(len(tree[0])), i))
	}
	v.Digest = BatchDigest(c.ID(), c.Key(0), len(ids), v.Root)
	return v
}

// The protocol's encodings must not change by accident. A difference here is either a new protocol version or a bug.
func TestVectors(t *testing.T) { requireGolden(t, vectorsFile, " ", makeVectors(t)) }

// requireGolden fails unless a file holds v as JSON. With -update it rewrites the file.
func requireGolden(t *testing.T, file, indent string, v any) {
	t.Helper()
	have, err := json.MarshalIndent(v, "", indent)
	noError(t, err)
	have = append(have, '\n')
	if *update {
		noError(t, os.WriteFile(file, have, 0o644))
	}
	want, err := os.ReadFile(file)
	noError(t, err)
	if bytes.Equal(have, want) {
		return
	}
	for i, line := range bytes.Split(have, []byte("\n")) {
		if wanted := bytes.Split(want, []byte("\n")); i >= len(wanted) || !bytes.Equal(line, wanted[i]) {
			t.Fatalf("%s line %d differs from the generated one: %s", file, i+1, line)
		}
	}
	t.Fatalf("%s has extra lines", file)
}

// The QC of the vectors is also provided as a QC file, for parsers in other languages.
func TestQCFileVector(t *testing.T) {
	text, err := os.ReadFile(vectorsFile)
	noError(t, err)
	var v goldenVectors
	noError(t, json.Unmarshal(text, &v))
	c := v.Committees[v.QC.Committee]
	members := make([]Member, len(c.Members))
	for i, m := range c.Members {
		members[i] = Member{Key: [32]byte(m.Key), Weight: m.Weight, NodeKey: [32]byte(m.NodeKey)}
	}
	committee, err := NewCommittee(c.ChainID, c.Epoch, c.Start, c.End, LaneKind(c.LaneKind), members)
	noError(t, err)
	qc, err := committee.ParseQC(v.QC.Bytes)
	noError(t, err)
	requireGolden(t, "testdata/qc.json", "  ", qc.File())
}

package simulator

import (
	"crypto/ed25519"
	"maps"
	"math/bits"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// flaws builds objects of section 1 that are correctly signed, but have one random flaw. It signs with the keys of honest
// validators too, because no peer may accept such an object from anyone.
type flaws struct {
	dice
	world     *world
	committee *fastpay.Committee
	keys      []ed25519.PrivateKey // by signer index
	// heads and hasBlock describe the receiver.
	heads    []*fastpay.Head
	hasBlock bool
}

// newFlaws returns a generator for the newest committee that a peer knows.
func (w *world) newFlaws(d dice, p *testnet.Peer) *flaws {
	f := &flaws{dice: d, world: w, committee: p.Validator.Successions().Last()}
	p.Replica.Read(func(b *fastpay.Board) { f.heads, f.hasBlock = b.Heads(f.committee.ID()), b.Finalized().Number > 0 })
	w.locked(func() { f.keys = w.epochOf(f.committee.ID()).keys })
	return f
}

// edits are changes to an object, by their description.
type edits map[string]func()

// apply makes one of the changes, and returns its description.
func (e edits) apply(d dice) string {
	name := pick(d, slices.Sorted(maps.Keys(e))...)
	e[name]()
	return name
}

// flawedMessage is a gossip message with the verdict that section 3 requires. A busy peer may ignore an acceptable one.
type flawedMessage struct {
	topic, flaw string
	value       []byte
	extra       []any      // the fields after reached
	payment     fastpay.ID // the first one, if any
	convicts    bool       // it has two payments for one slot
	verdict     fastpay.Verdict
}

func (f *flaws) message() flawedMessage {
	return pick(f.dice, f.payment, f.payment, f.payment, f.payment, f.passkeyPayment, f.passkeyPayment, f.passkeyPayment, f.parentQC, f.batch, f.head)()
}

const falseLack p2p.Lack = "false"

func (f *flaws) head() flawedMessage {
	m, c := flawedMessage{topic: "head", verdict: fastpay.VerdictReject}, f.committee
	chain, signer, key, view := c.ChainID(), 0, f.keys[0], fastpay.HeadView{Hash: number(f.Uint64())}
	changes := edits{
		"another key":                    func() { key = f.world.newVoteKey("forger") },
		"an unknown signer":              func() { signer = c.Len() },
		"another chain":                  func() { chain++ },
		"a final block above the newest": func() { view.FinalizedHeight++ },
	}
	if len(f.heads) > 0 {
		held := pick(f.dice, f.heads...)
		changes["an old view and a lack"] = func() {
			signer, key, m.extra, m.verdict = held.Signer(), f.keys[held.Signer()], []any{[]p2p.Lack{falseLack}}, fastpay.VerdictIgnore
		}
	}
	m.flaw = changes.apply(f.dice)
	fields := []any{chain, c.ID(), uint(signer), view.Height, view.Hash, view.Time, view.FinalizedHeight, view.FinalizedHash, view.FinalizedTime}
	m.value = f.world.encode(append(fields, ed25519.Sign(key, fastpay.H("allegro/v1/head", f.world.encode(fields...)).Bytes()))...)
	return m
}

func (f *flaws) batch() flawedMessage {
	m, ids := flawedMessage{topic: "cert", verdict: fastpay.VerdictReject}, []fastpay.ID{number(f.Uint64() / 2)}
	m.flaw = edits{
		"a repeated id":  func() { ids = append(ids, ids[0]) },
		"descending ids": func() { ids = append(ids, fastpay.ID{}) },
		"1,025 ids": func() {
			for i := range uint64(1_024) {
				ids = append(ids, number(1<<63+i))
			}
		},
	}.apply(f.dice)
	m.value = f.world.encode(f.committee.ID(), uint(0), ids, f.vote(0, ids...))
	return m
}

// parentQC returns a valid payment with flawed QCs.
func (f *flaws) parentQC() flawedMessage {
	m, parent, child := flawedMessage{topic: "tx", verdict: fastpay.VerdictReject}, f.newPayment(), f.newPayment()
	index, copies, path := uint(0), 1, []common.Hash{}
	m.flaw = edits{
		"an index beyond the batch": func() { index++ },
		"an unused path element":    func() { path = append(path, common.Hash{}) },
		"nine QCs":                  func() { copies = 9 },
	}.apply(f.dice)
	var votes []any
	for signer := range f.keys {
		votes = append(votes, []any{uint(signer), index, uint(1), path, f.vote(signer, parent.id())})
	}
	qc := []any{f.committee.ID(), parent.signed(), votes}
	m.payment, m.value = child.id(), f.world.encode([]any{child.signed(), slices.Repeat([]any{qc}, copies)})
	return m
}

// vote signs any list of ids as a batch.
func (f *flaws) vote(signer int, ids ...fastpay.ID) [64]byte {
	signature, err := f.committee.SignRoot(f.keys[signer], len(ids), f.root(ids))
	f.world.must(err)
	return signature
}

func (f *flaws) root(ids []fastpay.ID) common.Hash {
	if len(ids) == 1 && f.world.inVault() {
		return ids[0]
	} else if len(ids) == 1 {
		return fastpay.H("allegro/v1/leaf", ids[0][:])
	}
	half := 1 << (bits.Len(uint(len(ids)-1)) - 1)
	left, right := f.root(ids[:half]), f.root(ids[half:])
	if f.world.inVault() {
		return crypto.Keccak256Hash(left[:], right[:])
	}
	return fastpay.H("allegro/v1/node", left[:], right[:])
}

//go:build e2e

package search

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/allegro-p2p/allegro/fastpay"
)

// evidence is what a peer holds.
type evidence struct {
	promised set // payments that it has voted for or signed
	qcs      set
	txs      set // payments that it has received, with or without a QC
}

func (n *network) describe(e evidence) string {
	return fmt.Sprintf("promises %s, QCs %s, other payments %s", n.names(e.promised), n.names(e.qcs), n.names(e.txs&^e.qcs&^e.promised))
}

// peer is the product's state of a validator or a wallet.
type peer struct {
	*network
	board   *fastpay.Board
	ledgers []*fastpay.Ledger // by committee
}

func (n *network) newPeer(e evidence) *peer {
	p := n.emptyPeer(maxPayments)
	p.receive(e)
	return p
}

// emptyPeer returns a peer that stores at most perSlot uncertified payments for a slot.
func (n *network) emptyPeer(perSlot int) *peer {
	limits := fastpay.DefaultBoardLimits()
	limits.PerSlot = perSlot
	return n.limitedPeer(limits)
}

func (n *network) limitedPeer(limits fastpay.BoardLimits) *peer {
	p := &peer{network: n, board: fastpay.NewBoard(n.rules, limits)}
	for _, c := range n.committees {
		p.ledgers = append(p.ledgers, fastpay.NewLedger(p.board, c))
	}
	return p
}

func (p *peer) receive(e evidence) {
	for i := range e.promised.all() {
		p.ledgers[p.payments[i].committee].Record(&fastpay.Promise{Tx: p.payments[i].tx})
	}
	for i := range e.qcs.all() {
		p.stored(p.board.AddQC(p.payments[i].qcs[0]))
	}
	for i := range e.txs.all() {
		p.stored(p.board.AddTx(p.payments[i].tx))
	}
}

// receiveShuffled is like receive, but delivers each item twice, in random order and with a random choice of QC.
func (p *peer) receiveShuffled(e evidence, rng *rand.Rand) {
	var items []evidence
	for i := range p.payments {
		for _, item := range []evidence{{promised: e.promised & only(i)}, {qcs: e.qcs & only(i)}, {txs: e.txs & only(i)}} {
			if item != (evidence{}) {
				items = append(items, item, item)
			}
		}
	}
	for _, k := range rng.Perm(len(items)) {
		for i := range items[k].qcs.all() {
			p.stored(p.board.AddQC(p.payments[i].qcs[rng.IntN(2)]))
		}
		p.receive(evidence{promised: items[k].promised, txs: items[k].txs})
	}
}

// stored checks the result of adding evidence to the Board.
func (p *peer) stored(err error) {
	if !errors.Is(err, fastpay.ErrKnown) {
		p.must(err)
	}
}

// decide returns the reason why the peer refuses to promise a payment, or nil.
func (p *peer) decide(tx *fastpay.Tx, committee int, at *fastpay.Snapshot) error {
	_, err := p.ledgers[committee].Decide(tx, at, at.Block().Time)
	p.requireRead(err)
	return err
}

// requireRead fails the test if the product asks for state that the snapshot lacks, which would pass for a refusal.
func (p *peer) requireRead(err error) {
	if _, needs := errors.AsType[*fastpay.NeedError](err); needs {
		p.t.Fatal(err)
	}
}

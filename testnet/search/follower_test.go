//go:build e2e

package search

import (
	"errors"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// follower is a peer whose Board follows the chain. A ledger has no history, so the follower sees three blocks: the first
// ledger, a block with all transactions, and an empty block at the current tick.
type follower struct {
	*peer
	final ledger // at the Board's finalized block
}

const (
	firstBlock = 1 + iota
	transactionBlock
	newestBlock
)

// observer describes a follower.
type observer struct {
	evidence
	ledger  ledger // at the newest block
	history history
	crowded bool // every slot is full of other payments
}

// history is the way in which a follower has reached the newest block.
type history uint8

const (
	started        history = iota // it starts there, then receives its evidence, and has yet to read any lane
	followed                      // it receives its evidence and reads its lanes at the first block, and sees the others later
	awaitsFinality                // like followed, but only the first block is final
)

func (h history) String() string {
	return [...]string{"has just started", "has followed the chain", "has followed the chain without finality"}[h]
}

func (n *network) newFollower(o observer) *follower {
	newest := fastpay.Block{Number: newestBlock, Time: timeOf(o.ledger.tick)}
	if o.history == started {
		return n.startFollower(o, o.ledger, newest)
	}
	first := fastpay.Block{Number: firstBlock, Time: timeOf(0)}
	f := n.startFollower(o, n.firstLedger(), first)
	f.answer()
	view := fastpay.ChainView{Latest: newest, Finalized: first}
	if o.history == followed {
		view.Finalized, f.final = newest, o.ledger
	}
	for a := range account(payers) {
		for seq := range o.ledger.nonce[a] {
			view.Outcomes = append(view.Outcomes, f.receipt(&o.ledger, a, seq))
		}
	}
	f.board.ApplyChain(view)
	return f
}

func (n *network) startFollower(o observer, l ledger, at fastpay.Block) *follower {
	perSlot := maxPayments
	if o.crowded {
		perSlot = 0
	}
	f := &follower{n.emptyPeer(perSlot), l}
	f.board.ApplyChain(fastpay.ChainView{Latest: at, Finalized: at})
	if !o.crowded {
		f.receive(o.evidence)
		return f
	}
	f.receive(evidence{qcs: o.qcs})
	for _, i := range slices.Backward(slices.Collect(o.txs.all())) { // a peer fetches a predecessor after its successor
		if err := f.board.AddTx(f.payments[i].tx); !errors.Is(err, fastpay.ErrBusy) {
			f.stored(err)
		}
	}
	return f
}

// receipt returns the outcome of a used slot.
func (f *follower) receipt(l *ledger, a account, seq uint8) tx76.Outcome {
	var use slotUse
	for i := range l.used.all() {
		if p := f.payments[i]; p.from == a && p.seq == seq {
			use = slotUse{byPayment: true, settled: l.settled.has(i), payment: uint8(i)}
		}
	}
	o := f.outcome(a, seq, use)
	o.BlockNumber, o.BlockTime = transactionBlock, timeOf(0)
	return o
}

// answer answers the Board's questions as package replica does, and reports whether there were any.
func (f *follower) answer() bool {
	questions, at := f.board.Questions(payers), f.board.Finalized()
	for _, q := range questions {
		a := account(slices.Index(f.addresses[:], q.Lane.Sender))
		nonce := uint64(f.final.nonce[a])
		missing := f.board.NoteNonce(q.Lane, nonce, at)
		if q.Balance || f.vault {
			f.board.NoteHolding(q.Lane, tx76.Holding{Nonce: nonce, Balance: units(f.final.balance[a]), Exiting: f.final.exitDue[a] > 0}, at)
		}
		for _, seq := range missing {
			f.board.NoteOutcome(f.receipt(&f.final, a, uint8(seq)))
		}
	}
	return len(questions) > 0
}

// untilAnswered calls query, and again after each answer to the questions that the Board then has. Some questions remain
// open until a later block is final, so the rounds are bounded: one reads the nonces, and each other one a balance.
func (f *follower) untilAnswered(query func()) {
	query()
	for round := 0; round <= payers && f.answer(); round++ {
		query()
	}
}

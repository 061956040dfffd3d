package vault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// QCSource returns the verified QC of a payment, or nil if it has none.
type QCSource func(ctx context.Context, id fastpay.ID) *fastpay.QC

// withQCs returns a source that has qcs and asks next, which may be nil, for others.
func withQCs(qcs []*fastpay.QC, next QCSource) QCSource {
	given := make(map[fastpay.ID]*fastpay.QC, len(qcs))
	for _, qc := range qcs {
		given[qc.Tx().ID()] = qc
	}
	return func(ctx context.Context, id fastpay.ID) *fastpay.QC {
		if qc := given[id]; qc != nil || next == nil {
			return qc
		}
		return next(ctx, id)
	}
}

// evidence is a temporary Board that holds some QCs and the state of their lanes at the latest block. The Board computes
// the closures, so they depend on the chain and not on what a peer last saw of it.
type evidence struct {
	chain  *tempo.Chain
	source QCSource
	board  *fastpay.Board
	head   fastpay.Block
	asked  map[fastpay.ID]bool
	nonces map[fastpay.Lane]uint64
}

// pending returns the unexecuted payments in the closures of wanted, each after those that it depends on.
func (c *Client) pending(ctx context.Context, wanted []*fastpay.QC, source QCSource) ([]*fastpay.QC, error) {
	head, err := c.cfg.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return nil, err
	}
	e := &evidence{
		chain: c.cfg.Chain, source: withQCs(wanted, source), board: fastpay.NewBoard(c.cfg.Rules, fastpay.DefaultBoardLimits()),
		head: fastpay.Block(head), asked: make(map[fastpay.ID]bool), nonces: make(map[fastpay.Lane]uint64),
	}
	e.board.ApplyChain(fastpay.ChainView{Latest: e.head, Finalized: e.head})
	txs, ids := make([]*fastpay.Tx, len(wanted)), make([]fastpay.ID, len(wanted))
	for i, qc := range wanted {
		txs[i], ids[i] = qc.Tx(), qc.Tx().ID()
	}
	tops := laneTops(txs)
	for len(ids) > 0 {
		if err := e.load(ctx, ids); err != nil {
			return nil, err
		}
		ids = nil
		for _, top := range tops { // a payer's money may come from a credit that only an executed payment cites
			ids = append(ids, slices.DeleteFunc(e.board.Lack(top.ID()).IDs, func(id fastpay.ID) bool { return e.asked[id] })...)
		}
	}
	return e.order(tops, txs), nil
}

// laneTops returns the highest payment of each lane, in the order in which the lanes first appear.
func laneTops(txs []*fastpay.Tx) (tops []*fastpay.Tx) {
	index := make(map[fastpay.Lane]int)
	for _, tx := range txs {
		if i, seen := index[tx.Lane()]; !seen {
			index[tx.Lane()], tops = len(tops), append(tops, tx)
		} else if tx.Seq() > tops[i].Seq() {
			tops[i] = tx
		}
	}
	return tops
}

// load adds the QCs of ids, and of the payments that the unexecuted ones among them name, to the Board.
func (e *evidence) load(ctx context.Context, ids []fastpay.ID) error {
	for len(ids) > 0 {
		var added []*fastpay.Tx
		for _, id := range ids {
			if e.asked[id] {
				continue
			}
			e.asked[id] = true
			qc := e.source(ctx, id)
			if qc == nil {
				continue
			}
			if err := e.board.AddQC(qc); err != nil && !errors.Is(err, fastpay.ErrKnown) {
				return fmt.Errorf("QC of payment %s: %w", id, err)
			}
			added = append(added, qc.Tx())
		}
		if err := e.readLanes(ctx, added); err != nil {
			return err
		}
		ids = nil
		for _, tx := range added {
			env, nonce := tx.Envelope(), e.nonces[tx.Lane()]
			if env.Seq >= nonce {
				ids = append(ids, env.Parents...)
			}
			if env.Seq > nonce {
				ids = append(ids, env.Prev)
			}
		}
	}
	return nil
}

// readLanes gives the Board the nonces and balances of those lanes of txs that it lacks.
func (e *evidence) readLanes(ctx context.Context, txs []*fastpay.Tx) error {
	unread := slices.DeleteFunc(laneTops(txs), func(tx *fastpay.Tx) bool { _, read := e.nonces[tx.Lane()]; return read })
	if len(unread) == 0 {
		return nil
	}
	lanes := make([]tx76.Lane, len(unread))
	for i, tx := range unread {
		lanes[i] = laneOf(tx.Lane().Asset, tx.Sender())
	}
	holdings, err := e.chain.HoldingsAt(ctx, e.head.Number, e.head.Hash, lanes)
	if err != nil {
		return err
	}
	for i, tx := range unread {
		e.nonces[tx.Lane()] = holdings[i].Nonce
		e.board.NoteNonce(tx.Lane(), holdings[i].Nonce, e.head)
		e.board.NoteHolding(tx.Lane(), holdings[i], e.head)
	}
	return nil
}

func (e *evidence) executed(tx *fastpay.Tx) bool { return tx.Seq() < e.nonces[tx.Lane()] }

// order joins the closures of the wanted payments. A lane's top comes first, because its closure contains those below.
func (e *evidence) order(tops, wanted []*fastpay.Tx) (order []*fastpay.QC) {
	seen := make(map[fastpay.ID]bool)
	add := func(txs []*fastpay.Tx) {
		for _, tx := range txs {
			if qc, held := e.board.QC(tx.ID()); held && !seen[tx.ID()] && !e.executed(tx) {
				seen[tx.ID()], order = true, append(order, qc)
			}
		}
	}
	for _, top := range tops {
		closure, _, _ := e.board.CoveredClosure(top.ID(), math.MaxInt)
		add(closure)
	}
	wanted = slices.SortedStableFunc(slices.Values(wanted), func(a, b *fastpay.Tx) int { return cmp.Compare(a.Seq(), b.Seq()) })
	for _, tx := range wanted {
		if seen[tx.ID()] || e.executed(tx) {
			continue
		}
		closure, complete, _ := e.board.CoveredClosure(tx.ID(), math.MaxInt)
		if !complete {
			closure = []*fastpay.Tx{tx} // the simulation will name the obstacle
		}
		add(closure)
	}
	return order
}

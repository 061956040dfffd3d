package validator

import (
	"cmp"
	"container/list"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// maxPoolLane is the maximum number of pooled payments per lane: twice the number that a lane may have pending.
const maxPoolLane = 2 * fastpay.MaxDepth

// pool keeps temporarily refused payments, indexed by the events that may make them valid. When it is full, the oldest
// dormant payment is evicted, or else the oldest of all. It is not safe for concurrent use.
type pool struct {
	limit    int
	items    map[fastpay.ID]*list.Element // of *fastpay.Tx
	order    *list.List                   // retried at each block
	dormant  *list.List                   // retried at a block only if it changes the payer's account
	byLane   map[common.Hash]map[fastpay.ID]struct{}
	byParent map[fastpay.ID]map[fastpay.ID]struct{}
}

func newPool(limit int) *pool {
	return &pool{
		limit:    limit,
		items:    make(map[fastpay.ID]*list.Element),
		order:    list.New(),
		dormant:  list.New(),
		byLane:   make(map[common.Hash]map[fastpay.ID]struct{}),
		byParent: make(map[fastpay.ID]map[fastpay.ID]struct{}),
	}
}

// add pools a payment, and reports whether it or an older payment was dropped.
func (p *pool) add(tx *fastpay.Tx) (dropped bool) {
	if _, ok := p.items[tx.ID()]; ok {
		return false
	}
	if len(p.byLane[tx.LaneID()]) >= maxPoolLane {
		return true
	}
	if len(p.items) >= p.limit {
		p.remove(cmp.Or(p.dormant.Front(), p.order.Front()).Value.(*fastpay.Tx))
		dropped = true
	}
	p.items[tx.ID()] = p.order.PushBack(tx)
	link(p.byLane, tx.LaneID(), tx.ID())
	for _, parent := range tx.Envelope().Parents {
		link(p.byParent, parent, tx.ID())
	}
	return dropped
}

func (p *pool) remove(tx *fastpay.Tx) {
	e, ok := p.items[tx.ID()]
	if !ok {
		return
	}
	p.order.Remove(e) // a list ignores the elements of another
	p.dormant.Remove(e)
	delete(p.items, tx.ID())
	unlink(p.byLane, tx.LaneID(), tx.ID())
	for _, parent := range tx.Envelope().Parents {
		unlink(p.byParent, parent, tx.ID())
	}
}

// setDormant moves a payment, if it is pooled, to the dormant or the active ones.
func (p *pool) setDormant(tx *fastpay.Tx, dormant bool) {
	from, to := p.dormant, p.order
	if dormant {
		from, to = to, from
	}
	if e, before := p.items[tx.ID()], from.Len(); e != nil {
		if from.Remove(e); from.Len() < before {
			p.items[tx.ID()] = to.PushBack(tx)
		}
	}
}

// wake activates the dormant payments of some accounts, and drops those that have expired at a chain time.
func (p *pool) wake(accounts []common.Address, now uint64) {
	if p.dormant.Len() == 0 {
		return
	}
	changed := tx76.NewAccounts(accounts...)
	for e := p.dormant.Front(); e != nil; {
		tx := e.Value.(*fastpay.Tx)
		if e = e.Next(); tx.Envelope().ValidBefore <= now {
			p.remove(tx)
		} else if changed.Has(tx.Sender()) {
			p.setDormant(tx, false)
		}
	}
}

// all returns the payments that are not dormant, the oldest first.
func (p *pool) all() []*fastpay.Tx {
	out := make([]*fastpay.Tx, 0, p.order.Len())
	for e := p.order.Front(); e != nil; e = e.Next() {
		out = append(out, e.Value.(*fastpay.Tx))
	}
	return out
}

// waitingFor returns the payments that a QC or vote for tx may have made valid: those that cite it, and those in the
// lowest occupied slot after it. Later slots follow once these have their votes.
func (p *pool) waitingFor(tx *fastpay.Tx) []*fastpay.Tx {
	var out []*fastpay.Tx
	for id := range p.byParent[tx.ID()] {
		out = append(out, p.items[id].Value.(*fastpay.Tx))
	}
	var above []*fastpay.Tx
	for id := range p.byLane[tx.LaneID()] {
		waiting := p.items[id].Value.(*fastpay.Tx)
		switch {
		case waiting.Seq() <= tx.Seq() || len(above) > 0 && waiting.Seq() > above[0].Seq():
		case len(above) > 0 && waiting.Seq() == above[0].Seq():
			above = append(above, waiting)
		default:
			above = append(above[:0], waiting)
		}
	}
	return append(out, above...)
}

// successors returns a chain of pooled payments that starts after tx, in which each names the one before it.
func (p *pool) successors(tx *fastpay.Tx) (chain []*fastpay.Tx) {
	byPrev := make(map[fastpay.ID]*fastpay.Tx, len(p.byLane[tx.LaneID()]))
	for id := range p.byLane[tx.LaneID()] {
		waiting := p.items[id].Value.(*fastpay.Tx)
		byPrev[waiting.Envelope().Prev] = waiting
	}
	for next := byPrev[tx.ID()]; next != nil; next = byPrev[next.ID()] {
		chain = append(chain, next)
	}
	return chain
}

func (p *pool) len() int { return len(p.items) }

func link(index map[common.Hash]map[fastpay.ID]struct{}, key common.Hash, id fastpay.ID) {
	if index[key] == nil {
		index[key] = make(map[fastpay.ID]struct{})
	}
	index[key][id] = struct{}{}
}

func unlink(index map[common.Hash]map[fastpay.ID]struct{}, key common.Hash, id fastpay.ID) {
	delete(index[key], id)
	if len(index[key]) == 0 {
		delete(index, key)
	}
}

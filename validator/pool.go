package validator

import (
	"container/list"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// maxPoolLane is the maximum number of pooled payments per lane: twice the number that a lane may have pending.
const maxPoolLane = 2 * fastpay.MaxDepth

// pool keeps temporarily refused payments, indexed by the events that may make them valid. When it is full, the oldest
// payment is evicted. It is not safe for concurrent use.
type pool struct {
	limit    int
	items    map[fastpay.ID]*list.Element // of *fastpay.Tx
	order    *list.List
	byLane   map[common.Hash]map[fastpay.ID]struct{}
	byParent map[fastpay.ID]map[fastpay.ID]struct{}
}

func newPool(limit int) *pool {
	return &pool{
		limit:    limit,
		items:    make(map[fastpay.ID]*list.Element),
		order:    list.New(),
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
		p.remove(p.order.Front().Value.(*fastpay.Tx))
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
	p.order.Remove(e)
	delete(p.items, tx.ID())
	unlink(p.byLane, tx.LaneID(), tx.ID())
	for _, parent := range tx.Envelope().Parents {
		unlink(p.byParent, parent, tx.ID())
	}
}

// all returns every payment, the oldest first.
func (p *pool) all() []*fastpay.Tx {
	out := make([]*fastpay.Tx, 0, len(p.items))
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

package client

import (
	"context"
	"math"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Bounds of one push. Further lanes follow after the next block, and further payments of a closure when its lane advances.
const maxPushedLanes, maxPushedClosure = 64, 256

// push submits the closures of late payments, with their QCs, to every connected validator. The wallet may be the only
// peer that has a quorum's votes.
func (s *settler) push(ctx context.Context, lanes []lateLane) {
	items := make(map[common.Hash][]fastpay.Payment) // by committee
	for _, closure := range s.c.closuresOf(lanes, nil) {
		s.c.replica.Read(func(b *fastpay.Board) {
			for _, tx := range closure[:min(len(closure), maxPushedClosure)] {
				item := fastpay.Payment{Tx: tx}
				if qc, held := b.QC(tx.ID()); held { // otherwise the QC of a later payment of its lane certifies it
					item.Parents = []*fastpay.QC{qc}
				}
				items[tx.CommitteeID()] = append(items[tx.CommitteeID()], item)
			}
		})
	}
	s.c.sharer.Push(ctx, s.c.node, items)
}

// closuresOf returns the complete closures of the lanes' payments, each in execution order, and fetches what the others
// lack. A payment that an earlier closure contains gets none of its own. trim, if not nil, is applied to each closure.
func (c *Client) closuresOf(lanes []lateLane, trim func(*fastpay.Board, []*fastpay.Tx) []*fastpay.Tx) (closures [][]*fastpay.Tx) {
	seen := make(map[fastpay.ID]bool)
	for _, lane := range lanes {
		c.replica.Read(func(b *fastpay.Board) {
			for _, tx := range lane.payments {
				if seen[tx.ID()] {
					continue
				}
				order, complete, _ := b.CoveredClosure(tx.ID(), math.MaxInt)
				if !complete {
					c.replica.Complete(tx.ID())
					continue
				}
				if trim != nil {
					order = trim(b, order)
				}
				for _, part := range order {
					seen[part.ID()] = true
				}
				closures = append(closures, order)
			}
		})
	}
	return closures
}

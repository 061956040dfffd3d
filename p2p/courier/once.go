package courier

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"golang.org/x/sync/errgroup"
)

// maxAtOnce is the number of validators that one payment is handed to at the same time. Others
// learn of it by gossip meanwhile.
const maxAtOnce = 32

// Once hands a payment to every connected validator that it waits for, and returns how many
// there were. It returns when a quorum has voted, when all have answered, or when ctx ends.
func (c *Courier) Once(ctx context.Context, node Node, payment fastpay.Payment) int {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(maxAtOnce)
	submitted := 0
	for _, peer := range replica.Greeted(node) {
		waits := false
		c.cfg.Replica.Read(func(b *fastpay.Board) { waits = awaits(b, payment.Tx, peer.Member) })
		if !waits {
			continue
		}
		submitted++
		g.Go(func() error {
			c.submit(ctx, node, peer.ID, peer.Member, []fastpay.Payment{payment})
			c.cfg.Replica.Read(func(b *fastpay.Board) {
				if b.Proved(payment.Tx.ID()) {
					cancel() // the others have it by gossip
				}
			})
			return nil
		})
	}
	_ = g.Wait() // they log their errors: the Board tells who has not answered
	return submitted
}

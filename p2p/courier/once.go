package courier

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"golang.org/x/sync/errgroup"
)

// maxAtOnce limits the concurrent submits of one payment. Other validators receive it by gossip in the meantime.
const maxAtOnce = 32

// Once submits a payment to every connected validator that has not voted for it or rejected it permanently, and returns
// their number. It returns when a quorum has voted, all have responded, or ctx ends.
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
					cancel() // the other validators receive it by gossip
				}
			})
			return nil
		})
	}
	_ = g.Wait() // submit logs its errors, and the Board shows which validators have responded
	return submitted
}

package simulator

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
)

const checkArchived = "the archive has the validators' settled payments"

// checkArchive checks that the aggregator has archived the QC of every settled payment for which an honest validator holds one.
func (w *world) checkArchive() {
	for _, h := range w.honest(p2p.RoleAggregator) {
		w.eventually(checkArchived, 2*time.Minute, func() (problem string) {
			ids := w.settledAtValidators()
			w.use(h, func(_ context.Context, p *testnet.Peer) {
				for _, id := range ids {
					if rec, _, err := p.Aggregator.Archive().Record(id); rec.QC == nil {
						problem = fmt.Sprintf("%s has no QC of %s (stage %q, error %v)", h.name, short(id), rec.Stage, err)
					}
				}
			})
			return problem
		})
	}
}

// settledAtValidators returns the settled payments whose QCs the honest validators hold.
func (w *world) settledAtValidators() (ids []fastpay.ID) {
	for _, h := range w.honest(p2p.RoleValidator) {
		w.use(h, func(_ context.Context, p *testnet.Peer) {
			p.Replica.Read(func(b *fastpay.Board) {
				b.Changes(0, func(i fastpay.Item) {
					if i.Stage() == fastpay.StageFinalized && i.Proved() {
						ids = append(ids, i.ID())
					}
				})
			})
		})
	}
	return ids
}

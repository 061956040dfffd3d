package gossip

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"go.uber.org/zap"
)

// DropLogInterval is the minimum time between two warnings about one queue.
const DropLogInterval = time.Minute

// dropQueue identifies one of pubsub's bounded queues, which drop messages silently when they are full.
type dropQueue int

const (
	dropValidate dropQueue = iota
	dropThrottle
	dropOutbound
	dropQueues
)

// dropTexts holds the fields of each queue's warning.
var dropTexts = [dropQueues]struct{ name, metric, remedy string }{
	dropValidate: {"validate", `allegro_gossip_drop_total{where="validate"}`, "give this peer more CPU: messages arrive faster than it verifies them"},
	dropThrottle: {"throttle", `allegro_gossip_drop_total{where="throttle"}`, "give this peer more CPU: messages arrive faster than it verifies them"},
	dropOutbound: {"outbound", "allegro_gossip_rpc_dropped_total", "look for a slow connection or peer: messages are queued faster than they can be sent"},
}

// drops counts the messages that full queues have dropped. Separate goroutines log the warnings, so that a slow log
// cannot delay gossip.
type drops [dropQueues]struct {
	lost atomic.Uint64 // since the last warning
	wake wake.Signal
}

func newDrops() *drops {
	d := new(drops)
	for q := range d {
		d[q].wake = wake.NewSignal()
	}
	return d
}

// count records one drop. It does not block.
func (d *drops) count(q dropQueue) {
	d[q].lost.Add(1)
	d[q].wake.Notify()
}

// LogDrops starts one goroutine per queue, which runs until ctx ends. It logs the first drop immediately, and later
// drops at most once per DropLogInterval.
func (t *Tracer) LogDrops(ctx context.Context, log *zap.SugaredLogger, start func(func())) {
	d := t.drops
	for q := range dropQueues {
		start(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-d[q].wake:
				}
				n := d[q].lost.Swap(0)
				if n == 0 {
					continue // the previous warning included this drop
				}
				text := &dropTexts[q]
				log.Warnw("gossip queue is full: dropping messages, sync will recover them",
					"queue", text.name, "lost", n, "metric", text.metric, "remedy", text.remedy)
				if wake.Sleep(ctx, DropLogInterval) != nil {
					return
				}
			}
		})
	}
}

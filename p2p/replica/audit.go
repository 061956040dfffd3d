package replica

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
)

const (
	// auditDelay is the time within which a gossiped payment must get a vote from any validator.
	auditDelay = 3 * time.Second
	// auditStep lets one wake-up audit many messages.
	auditStep = 250 * time.Millisecond
	// maxAudits limits the messages that wait for an audit. Beyond it, only a sample is audited.
	maxAudits = 1_024
)

// audit holds the payments of a gossip message.
type audit struct {
	from     p2p.PeerID
	received time.Time
	payments []fastpay.ID
}

func (r *Replica) queueAudit(from p2p.PeerID, payments []fastpay.Payment) {
	a := audit{from, time.Now(), make([]fastpay.ID, len(payments))}
	for i, p := range payments {
		a.payments[i] = p.Tx.ID()
	}
	select {
	case r.audits <- a:
	default:
		r.metrics.unaudited.Inc()
	}
}

// Audit calls charge with the sender of each gossiped payment that gets no vote, until ctx ends. That covers every reason
// for a refusal, and requires no chain state.
func (r *Replica) Audit(ctx context.Context, charge func(p2p.PeerID)) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case a := <-r.audits:
			if left := auditDelay - time.Since(a.received); left > 0 && wake.Sleep(ctx, left+auditStep) != nil {
				return ctx.Err()
			}
			for range r.countVoteless(a.payments) {
				charge(a.from)
			}
		}
	}
}

func (r *Replica) countVoteless(payments []fastpay.ID) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range payments {
		if i, held := r.board.Item(id); held && i.Votes() == 0 && !i.Promised() {
			n++
		}
	}
	return n
}

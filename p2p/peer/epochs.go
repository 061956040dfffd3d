package peer

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// A peer stays in the topics of two committees around an epoch change. Both values are in seconds of chain time.
const (
	// JoinBefore is how long before its epoch starts a committee's topics are joined.
	JoinBefore = 30
	// LeaveAfter is how long after its epoch ends they are left, by when they carry no more messages.
	LeaveAfter = 60
)

// followEpochs joins and leaves committees as chain time advances.
func (p *Peer) followEpochs(ctx context.Context, r Role) error {
	if err := p.recovery.await(ctx); err != nil {
		return err
	}
	joined := map[common.Hash]bool{p.Node.Committee: true}
	for _, recovery := range p.recovery.unchecked {
		joined[recovery.Predecessor()] = true // by checkRecoveries
	}
	for {
		changed := r.Replica().Advanced()
		now, known := chainTime(r)
		for _, c := range p.Rules.Committees() {
			if !known {
				break
			}
			active := c.Start() <= now+JoinBefore && now < p.Rules.End(c)+LeaveAfter
			var err error
			switch {
			case active && !joined[c.ID()]:
				err = r.Node().Join(c.ID())
				logger.Infow("joined committee", "epoch", c.Epoch(), "committee", c.ID())
			case !active && joined[c.ID()] && c.Epoch() < p.Rules.CommitteeAt(now).Epoch(): // a restored block may predate a later one
				err = r.Node().Leave(c.ID())
				logger.Infow("left committee", "epoch", c.Epoch(), "committee", c.ID())
			default:
				continue
			}
			if err != nil {
				return err
			}
			joined[c.ID()] = active
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// chainTime returns the timestamp of the latest finalized block.
func chainTime(r Role) (seconds uint64, known bool) {
	r.Replica().Read(func(b *fastpay.Board) { seconds, known = b.Finalized().Time, b.Finalized().Number > 0 })
	return seconds, known
}

// Committee returns the active committee at the role's latest finalized block, or by the machine's clock if the role has
// not seen a block yet.
func (p *Peer) Committee(r Role) *fastpay.Committee {
	now, known := chainTime(r)
	if !known {
		now = uint64(p.Wall().Unix())
	}
	return p.Rules.CommitteeAt(now)
}

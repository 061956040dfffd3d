package aggregator

import "github.com/allegro-p2p/allegro/p2p/health"

// Health returns how the aggregator is: its own conditions and, if a [peer.Peer] runs it, those
// that all peers have.
func (a *Aggregator) Health() []health.Condition { return a.cfg.Health.Conditions() }

// watch registers the condition that an aggregator alone has.
func (a *Aggregator) registerHealth() {
	if a.cfg.Health == nil {
		a.cfg.Health = health.New(a.cfg.Now, nil)
	}
	a.cfg.Health.Register("archive", func(health.Severity) health.Finding {
		if err := a.archive.Failed(); err != nil {
			return health.Bad(health.Down, "fix the disk and restart the aggregator", "%v", err)
		}
		return health.Good("the archive is storing verified payments")
	})
}

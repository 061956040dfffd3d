package aggregator

import "github.com/allegro-p2p/allegro/p2p/health"

// Health returns the aggregator's health conditions. If a [peer.Peer] runs it, they include those common to all peers.
func (a *Aggregator) Health() []health.Condition { return a.cfg.Health.Conditions() }

// registerHealth registers the condition that only aggregators have.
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

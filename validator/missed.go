package validator

import (
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
)

const (
	// minMissed is the number of missed payments that indicates a fault. A single one can lose a race with a block.
	minMissed = 3
	// missedWindow is the time for which a missed payment counts, so that the condition also ends on an idle network.
	missedWindow = 40 * time.Second
	// sampleInterval bounds the sample, and spreads it over the window at any load.
	sampleInterval = 250 * time.Millisecond
)

// missedVotes holds a sample of the payments that have arrived since this validator's last vote. It is safe for concurrent
// use.
type missedVotes struct {
	mu       sync.Mutex
	arrivals []arrival // the oldest first; guarded by mu
}

type arrival struct {
	id fastpay.ID
	at time.Time
}

func (m *missedVotes) add(id fastpay.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := len(m.arrivals); n > 0 && time.Since(m.arrivals[n-1].at) < sampleInterval {
		return
	}
	m.arrivals = slices.DeleteFunc(m.arrivals, func(a arrival) bool { return time.Since(a.at) > missedWindow })
	m.arrivals = append(m.arrivals, arrival{id, time.Now()})
}

// excuse removes a payment that a rule has refused. Its payer can cause that at one validator and not at the others.
func (m *missedVotes) excuse(id fastpay.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.arrivals = slices.DeleteFunc(m.arrivals, func(a arrival) bool { return a.id == id })
}

// reset records that this validator has voted.
func (m *missedVotes) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.arrivals = m.arrivals[:0]
}

// overdue returns the payments that arrived too long ago, and for which an honest validator has voted.
func (m *missedVotes) overdue(b *fastpay.Board) (ids []fastpay.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range m.arrivals {
		i, held := b.Item(a.id)
		if age := time.Since(a.at); !held || age <= health.MaxStall || age > missedWindow || slices.Contains(ids, a.id) {
			continue
		}
		var weight uint64
		for n := range i.Votes() {
			weight += i.Committee().Weight(i.Voter(n))
		}
		if 3*weight >= i.Committee().Total() {
			ids = append(ids, a.id)
		}
	}
	return ids
}

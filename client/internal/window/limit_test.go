package window

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// queueModel is a validator that certifies one payment after another, for wallets that always have more to pay.
type queueModel struct {
	now     time.Time
	free    time.Time // when the validator has finished its queue
	wallets []modelWallet
}

type modelWallet struct {
	limit
	inFlight []flight
}

type flight struct{ sent, certified time.Time }

// serviceTime is the validator's time for one payment.
const serviceTime = 250 * time.Microsecond

func newQueueModel(wallets int) *queueModel {
	return &queueModel{now: time.Unix(1_000_000_003, 0), wallets: make([]modelWallet, wallets)}
}

// run advances the time. It returns the share in which the validator was busy, and the median wait in its queue.
func (m *queueModel) run(duration, roundTrip time.Duration) (busy float64, wait time.Duration) {
	var waits []time.Duration
	for end := m.now.Add(duration); m.now.Before(end); m.now = m.now.Add(time.Millisecond) {
		for i := range m.wallets {
			w := &m.wallets[i]
			for ; len(w.inFlight) > 0 && !w.inFlight[0].certified.After(m.now); w.inFlight = w.inFlight[1:] {
				w.addQC(w.inFlight[0].sent, m.now)
			}
			for len(w.inFlight) < w.size(m.now) {
				waits = append(waits, max(m.free.Sub(m.now), 0))
				m.free = m.now.Add(waits[len(waits)-1] + serviceTime)
				w.inFlight = append(w.inFlight, flight{m.now, m.free.Add(roundTrip)})
			}
		}
	}
	slices.Sort(waits)
	return float64(len(waits)) * float64(serviceTime) / float64(duration), waits[len(waits)/2]
}

func TestQueueStaysShortUnderSustainedLoad(t *testing.T) {
	for _, wallets := range []int{1, 4} {
		for _, roundTrip := range []time.Duration{time.Millisecond, 50 * time.Millisecond, 200 * time.Millisecond} {
			t.Run(fmt.Sprint(wallets, " wallets at ", roundTrip), func(t *testing.T) {
				m := newQueueModel(wallets)
				m.run(12*period, roundTrip)
				busy, wait := m.run(3*period, roundTrip)
				require.Greater(t, busy, 0.97)
				require.Less(t, wait, roundTrip/4+2*(40*time.Millisecond+time.Duration(wallets)*minSize*serviceTime))
			})
		}
	}
}

func TestLimitAdaptsToALongerRoundTrip(t *testing.T) {
	m := newQueueModel(1)
	m.run(period, time.Millisecond)
	m.run(period, 200*time.Millisecond)
	busy, _ := m.run(period, 200*time.Millisecond)
	require.Greater(t, busy, 0.97)
}

func TestTargetDelayIsBounded(t *testing.T) {
	const roundTrip = 600 * time.Millisecond
	m := newQueueModel(1)
	m.run(period, roundTrip)
	busy, _ := m.run(period, roundTrip)
	perSecond := busy / serviceTime.Seconds()
	require.Less(t, perSecond, minSize/(roundTrip-400*time.Millisecond).Seconds())
	require.Greater(t, perSecond, 140.0)
}

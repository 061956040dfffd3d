//go:build e2e

package tempo

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A node may be down when its peer starts, and go down and come back later.
func TestNodeDownThenUp(t *testing.T) {
	for _, scheme := range []string{"ws://", "http://"} {
		t.Run(scheme, func(t *testing.T) {
			n := newFakeNode(t)
			s := listen(t, n, true)
			s.setDown(true)
			w := watch(t, scheme+s.addr, fastRetries())
			for range 4 {
				n.extend(payment{from: account(1), to: account(2), amount: 1})
				require.Zero(t, len(w.updates))
				s.setDown(false)
				w.await(t, n.head())
				s.setDown(true)
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			assertSameOutcomes(t, n.outcomes(1, 4), w.outcomes, "outcomes of the chain")
		})
	}
}

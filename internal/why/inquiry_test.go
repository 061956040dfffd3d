//go:build e2e

package why

import (
	"testing"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

func TestTurnSkipsMembersThatCannotSettle(t *testing.T) {
	members := []p2p.MemberInfo{{Self: true}, {}, {Subscribed: true, Lacks: []p2p.Lack{p2p.LackFees}}, {Subscribed: true}}
	const home = 1
	for attempt, member := range []uint64{3, 0, 3} {
		require.Equal(t, member, (home+submitterOffset(members, home, uint64(attempt)))%4, "attempt %d", attempt)
	}
	require.EqualValues(t, 5, submitterOffset(members[1:3], home, 5), "no member is available")
}

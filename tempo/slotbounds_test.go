package tempo

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

func TestOldOutcomeTakesFewQueries(t *testing.T) {
	n := newFakeNode(t)
	n.extendBy(100)
	n.extend(paymentsFrom(account(1), 1)...)
	n.extendBy(39_000)
	got, err := n.inProcess(t, Options{LogRange: 10}).Account(t.Context(), n.head(), token, account(1), laneKey)
	require.NoError(t, err)
	require.Equal(t, n.outcomes(101, 101)[0], *got.Last)
	require.Equal(t, 2, n.count("eth_getLogs"))
	require.Equal(t, 2+3*(boundParts-1), n.count("eth_call"))
}

// Skipping blocks loses no outcome, whatever the positions of the slots and the limits of the node.
func TestBoundedSearchFindsEverySlot(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		n := newFakeNode(t)
		for range 1 + random.IntN(6) {
			n.extend(paymentsFrom(account(byte(1+random.IntN(3))), 1+random.IntN(2))...)
			n.extendBy(random.IntN(1 << random.IntN(8)))
		}
		head := n.head()
		n.maxRange, n.oldestState = random.Uint64N(20), seed%2*random.Uint64N(head.Number)
		want := n.outcomes(1, head.Number)
		var slots []tx76.Slot
		for i := range want {
			slots = append(slots, want[i].Slot())
		}
		got, errs := n.inProcess(t, Options{LogRange: 1 + random.Uint64N(8)}).OutcomesAt(t.Context(), head.Number, head.Hash, slots)
		for i := range want {
			require.NoError(t, errs[i], "seed %d", seed)
			require.Equal(t, want[i], *got[i], "seed %d", seed)
		}
	}
}

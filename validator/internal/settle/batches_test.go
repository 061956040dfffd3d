package settle

import (
	"testing"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/stretchr/testify/require"
)

func TestTipRises(t *testing.T) {
	for name, c := range map[string]struct {
		missed, left uint64 // turns
		want         int
	}{
		"a new payment":                {0, 360, 0},
		"left out for a turn":          {1, 360, 1},
		"left out for long":            {100, 260, tempo.MaxRaise},
		"three turns until it expires": {0, 3, tempo.MaxRaise - 3},
		"the last turn":                {0, 0, tempo.MaxRaise},
		"the higher of both reasons":   {7, 3, 7},
	} {
		require.Equal(t, c.want, tipRaise(c.missed, c.left), name)
	}
}

// Other calls leave room only for the smallest batches, so every block executes some payments, but not this one.
func TestTipRisesWhileSmallerBatchesGetIn(t *testing.T) {
	for name, c := range map[string]struct {
		first unsettled
		want  int64
	}{
		"a new payment":                    {unsettled{}, 1},
		"a payment that has missed a turn": {unsettled{turns: 1}, 3},
		"a payment that the vault skips":   {unsettled{turns: 9, backoff: maxBackoff}, 1},
	} {
		l := &vaultBatcher{Settler: newSettling(t).Settler}
		l.head, l.headSeen, c.first.deadline = at(10), l.cfg.Now(), 5_000
		l.lastBlock = l.mark()
		l.raise.Store(2)
		l.reprice(t.Context(), &c.first)
		require.Equal(t, c.want, l.raise.Load(), name)
	}
}

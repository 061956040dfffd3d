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

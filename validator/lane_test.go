package validator

import (
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/stretchr/testify/require"
)

// scheduleOf returns a schedule in which the last hardfork is the active one.
func scheduleOf(names ...string) tempo.ForkSchedule {
	s := tempo.ForkSchedule{Active: names[len(names)-1]}
	for _, name := range names {
		s.Forks = append(s.Forks, tempo.Fork{Name: name, Active: true})
	}
	return s
}

// Sub-block lanes are refused on every chain that is not known to have them. Other lanes require nothing.
func TestLaneMustBeTheChains(t *testing.T) {
	ahead := scheduleOf("T2", "T3")
	ahead.Forks = append(ahead.Forks, tempo.Fork{Name: "T4", ActivationTime: 1 << 40})
	down := errors.New("no power")
	for _, tc := range []struct {
		name     string
		kind     fastpay.LaneKind
		schedule tempo.ForkSchedule
		err      error
		refused  bool
	}{
		{"before T4", fastpay.SubBlockLane, scheduleOf("T2", "T3"), nil, false},
		{"T4 still ahead", fastpay.SubBlockLane, ahead, nil, false},
		{"at T4", fastpay.SubBlockLane, scheduleOf("T3", "T4"), nil, true},
		{"past T4", fastpay.SubBlockLane, scheduleOf("T4", "T5", "T10"), nil, true},
		{"a node without a fork schedule", fastpay.SubBlockLane, tempo.ForkSchedule{}, nil, true},
		{"a node that lists nothing", fastpay.SubBlockLane, tempo.ForkSchedule{Active: "T3"}, nil, true},
		{"payment lane past T4", fastpay.PaymentLane, scheduleOf("T4", "T10"), nil, false},
		{"payment lane on a node without a fork schedule", fastpay.PaymentLane, tempo.ForkSchedule{}, nil, false},
		{"payment lane without a node", fastpay.PaymentLane, tempo.ForkSchedule{}, down, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			node := &fakeChain{schedule: tc.schedule, err: tc.err}
			if err := CheckLane(t.Context(), tc.kind, node); tc.refused {
				require.ErrorIs(t, err, ErrNoSubBlocks)
			} else {
				require.NoError(t, err)
			}
		})
	}
	err := CheckLane(t.Context(), fastpay.SubBlockLane, &fakeChain{err: down})
	require.ErrorIs(t, err, down)
	require.NotErrorIs(t, err, ErrNoSubBlocks, "a node that is down is waited for")
}

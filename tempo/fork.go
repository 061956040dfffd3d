package tempo

import (
	"context"
	"errors"
	"strings"
)

// ForkSchedule lists the hardforks of the node's chain.
type ForkSchedule struct {
	// Active is the name of the latest hardfork that is active at the head, for example "T4".
	Active string `json:"active"`
	// Forks lists Tempo's hardforks in order.
	Forks []Fork `json:"schedule"`
}

// Fork is one hardfork of Tempo.
type Fork struct {
	Name           string `json:"name"`
	ActivationTime uint64 `json:"activationTime"` // Unix time in seconds
	Active         bool   `json:"active"`         // active at the head
}

// Reached reports whether the named hardfork is active. From "T4" on, a chain has no sub-block lanes.
func (s ForkSchedule) Reached(name string) bool {
	for _, fork := range s.Forks {
		if strings.EqualFold(fork.Name, name) {
			return fork.Active
		}
	}
	return false
}

// ForkSchedule returns the hardforks of the node's chain. If the node does not support the method, as is the case for
// some development chains, known is false and err is nil.
func (c *Chain) ForkSchedule(ctx context.Context) (schedule ForkSchedule, known bool, err error) {
	err = c.call(ctx, query{"tempo_forkSchedule", nil, &schedule})
	if errors.Is(err, errUnsupported) {
		return ForkSchedule{}, false, nil
	}
	return schedule, err == nil, err
}

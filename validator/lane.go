package validator

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
)

// ErrNoSubBlocks means that the node's chain has no sub-block lanes, which the network
// file says all payments settle by, or cannot tell.
var ErrNoSubBlocks = errors.New(`the chain has no sub-block lanes, which hardfork T4 removed: use a network with lane "payment", or a chain before T4`)

// forker is a node that tells what its chain is at.
type forker interface {
	// ForkSchedule returns the chain's hardforks; known is false if the node cannot
	// tell.
	ForkSchedule(ctx context.Context) (schedule tempo.ForkSchedule, known bool, err error)
}

// firstWithout is the hardfork that ended sub-block lanes.
const subBlocksRemovedAt = "T4"

// CheckLane refuses a chain that contradicts a network's lanes: the error wraps
// [ErrNoSubBlocks], or is that of a node which did not answer. That a node takes a
// transaction of a sub-block lane is no evidence: development chains take it for an
// ordinary one.
func CheckLane(ctx context.Context, kind fastpay.LaneKind, chain forker) error {
	if kind != fastpay.SubBlockLane {
		return nil
	}
	schedule, known, err := chain.ForkSchedule(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("reading the active hardforks: %w", err)
	case !known || len(schedule.Forks) == 0:
		return fmt.Errorf("%w: the node does not support tempo_forkSchedule", ErrNoSubBlocks)
	case schedule.Reached(subBlocksRemovedAt):
		return fmt.Errorf("%w: the node is at %s", ErrNoSubBlocks, schedule.Active)
	}
	return nil
}

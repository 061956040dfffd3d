package validator

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
)

// ErrNoSubBlocks means that the network file requires sub-block lanes, and the node's chain lacks them or cannot
// confirm them.
var ErrNoSubBlocks = errors.New(`the chain has no sub-block lanes, which hardfork T4 removed: use a network with lane "payment", or a chain before T4`)

// forker is a node that reports its chain's hardforks.
type forker interface {
	// ForkSchedule returns the chain's hardforks. known is false if the node does not report them.
	ForkSchedule(ctx context.Context) (schedule tempo.ForkSchedule, known bool, err error)
}

const subBlocksRemovedAt = "T4"

// CheckLane checks that a chain supports a network's kind of lane. The error wraps [ErrNoSubBlocks], or is the node's
// if the request failed. A test transaction would prove nothing, because development chains accept a sub-block
// transaction as an ordinary one.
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

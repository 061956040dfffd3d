package validator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// ErrNoSeat means that this validator is not a member of a committee.
var ErrNoSeat = errors.New("this validator is not a member of the committee")

// gates publishes whether this validator signs for each committee. It is safe for concurrent use.
type gates struct {
	mu      sync.Mutex            // guards reasons and chain
	reasons map[common.Hash]error // why nothing is signed, by committee; nil if signing is enabled
	chain   error                 // why no block is pinned, or nil
	changed wake.Broadcast
}

func newGates() *gates {
	return &gates{reasons: make(map[common.Hash]error), chain: errNoBlock}
}

var (
	errNoBlock    = errors.New("this validator's node has not reported a finalized block yet")
	errNodeBehind = errors.New("this validator's node has not reached the finalized block of its last run")
)

// setChain records why no block is pinned, or that one is.
func (g *gates) setChain(reason error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !errors.Is(g.chain, reason) {
		g.chain = reason
		g.changed.Notify()
	}
}

// errAbstain marks a committee for which this validator must never sign again.
var errAbstain = errors.New("abstaining")

// abstain permanently disables signing for a committee.
func (g *gates) abstain(committee common.Hash, reason error) {
	g.set(committee, fmt.Errorf("%w: %w", errAbstain, reason))
}

// set disables signing for a committee, or enables it if reason is nil. It never ends an abstention.
func (g *gates) set(committee common.Hash, reason error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if errors.Is(g.reasons[committee], errAbstain) {
		return
	}
	g.reasons[committee] = reason
	g.changed.Notify()
}

// MaySign returns a nil reason if this validator signs for a committee. Otherwise the validator is recovering, waits
// for the vault to register the committee, abstains, has halted, or is not a member ([ErrNoSeat]). changed is closed
// when the result may have changed.
func (v *Validator) MaySign(committee common.Hash) (changed <-chan struct{}, reason error) {
	v.gates.mu.Lock()
	defer v.gates.mu.Unlock()
	reason, seated := v.gates.reasons[committee]
	switch halted := v.halt.get(); {
	case halted != nil:
		reason = halted
	case !seated:
		reason = ErrNoSeat
	}
	return v.gates.changed.Next(), reason
}

// MayVote is like [Validator.MaySign], but also requires a block on which to decide. The validator refuses every new payment
// exactly if it returns a reason.
func (v *Validator) MayVote(committee common.Hash) (changed <-chan struct{}, reason error) {
	changed, reason = v.MaySign(committee)
	v.gates.mu.Lock()
	defer v.gates.mu.Unlock()
	return changed, cmp.Or(reason, v.gates.chain)
}

// AwaitSigning waits until this validator signs for a committee. If the validator does not sign, it returns the reason:
// immediately if that is permanent, otherwise when ctx ends.
func (v *Validator) AwaitSigning(ctx context.Context, committee common.Hash) error {
	return v.await(ctx, committee, v.MaySign)
}

// AwaitVoting is like [Validator.AwaitSigning] for [Validator.MayVote].
func (v *Validator) AwaitVoting(ctx context.Context, committee common.Hash) error {
	return v.await(ctx, committee, v.MayVote)
}

func (v *Validator) await(ctx context.Context, committee common.Hash, check func(common.Hash) (<-chan struct{}, error)) error {
	for {
		changed, reason := check(committee)
		switch {
		case reason == nil:
			return nil
		case errors.Is(reason, errAbstain), errors.Is(reason, ErrNoSeat), v.halt.get() != nil:
			return fmt.Errorf("this validator does not sign: %w", reason)
		}
		select {
		case <-changed:
		case <-v.halt.stopped:
		case <-v.lifetime.Done():
			return fmt.Errorf("this validator does not sign: %w", replica.ErrClosed)
		case <-ctx.Done():
			return fmt.Errorf("this validator does not sign yet: %w: %w", reason, ctx.Err())
		}
	}
}

package validator

import (
	"context"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
)

// failingFollower ends with an error.
type failingFollower struct{ err error }

func (f failingFollower) Run(context.Context, func(tempo.Update) error) error { return f.err }

// A process that exits cannot report its broken disk.
func TestStoreFailureWhileFollowingTheChainOnlyHalts(t *testing.T) {
	w := newFixture(t)
	w.chain.block(0, 0)
	v := w.validator(w.store(vfs.NewMem()))
	v.cfg.Follower = failingFollower{replica.ErrStoreFailed}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		<-v.halt.stopped
		cancel()
	}()
	require.ErrorIs(t, v.followChain(ctx), context.Canceled)
	require.ErrorIs(t, v.halt.get(), replica.ErrStoreFailed)
}

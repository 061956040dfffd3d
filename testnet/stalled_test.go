//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// stalled is a network whose only validator has a closedNode.
type stalled struct {
	*virtual
	accepts  atomic.Bool
	watching []*testnet.Peer // one of each role
}

func startStalled(t *testing.T, ctx context.Context, change func(*testnet.Config)) *stalled {
	t.Helper()
	v := new(stalled)
	v.virtual = startVirtual(t, 84, func(cfg *testnet.Config) {
		cfg.Validators, cfg.BlockTime = 1, time.Second
		cfg.EditFile = func(f *netfile.File) { f.Limits.DefaultLifeSeconds = 100 }
		change(cfg)
		closeNodes(cfg, &v.accepts)
	})
	require.NoError(t, v.WaitReady(ctx))
	v.watching = []*testnet.Peer{v.Peer("dave"), v.Peer("alice"), v.Peer("olivia")}
	return v
}

// payOutside has Alice pay an account without a wallet, so that no payee settles, and waits for the QC.
func (v *stalled) payOutside(t *testing.T, ctx context.Context) fastpay.ID {
	t.Helper()
	tx, err := v.Peer("alice").Client.Pay(ctx, client.Order{To: common.Address{1}, Asset: testnet.Asset, Amount: *uint256.NewInt(testnet.Dollar)})
	require.NoError(t, err)
	for _, p := range v.watching {
		waitBoard(t, ctx, p, "the QC", func(b *fastpay.Board) bool { return b.Proved(tx) })
	}
	return tx
}

// stalling plays the scenes in which the validators cannot settle.
func (w *recorder) stalling(t *testing.T) {
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startStalled(t, ctx, inVault)
		defer v.close(t)
		k := w.begin(t, expiring, v.watching...)
		v.payOutside(t, ctx)
		k.await(t)
	})
}

// selfSettling plays the scene in which a payee settles a payment that the validators do not.
func (w *recorder) selfSettling(t *testing.T) {
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, func(*testnet.Config) {}, nil)
		defer s.close(t)
		s.accepts.Store(false)
		k := w.begin(t, settlingAlone, s.Peer("bob"))
		pay(t, ctx, s.Peer("alice"), s.Peer("bob"), 1)
		k.await(t)
	})
}

package testnet_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// powerCut cuts a peer's power once, from inside an operation, and keeps the data that the disk had synced.
type powerCut struct {
	net  *virtual
	name string
	once sync.Once
	disk *vfs.MemFS
}

func (c *powerCut) now() {
	c.once.Do(func() {
		c.disk = c.net.disks[c.name].CrashClone(vfs.CrashCloneCfg{})
		c.net.net.Host(c.name).Kill()
	})
}

// cutSigner is a validator's signer that can lose power before or after signing.
type cutSigner struct {
	validator.Signer
	before, after atomic.Pointer[powerCut]
}

func (s *cutSigner) SignBatch(ctx context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error) {
	if cut := s.before.Load(); cut != nil {
		cut.now()
	}
	signature, err := s.Signer.SignBatch(ctx, committee, count, root)
	if cut := s.after.Load(); cut != nil {
		cut.now()
	}
	return signature, err
}

// cutDisk is a disk that can run a hook before each sync of the write-ahead log, or fail those syncs.
type cutDisk struct {
	beforeSync atomic.Pointer[powerCut]
	broken     atomic.Bool
}

func (d *cutDisk) MaybeError(op errorfs.Op) error {
	if !strings.HasSuffix(op.Path, ".log") {
		return nil
	}
	switch op.Kind {
	case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
		if cut := d.beforeSync.Load(); cut != nil {
			cut.now()
		}
		if d.broken.Load() {
			return errorfs.ErrInjected
		}
	}
	return nil
}

func (d *cutDisk) String() string { return "cut" }

// faulty gives Dave a disk and a signer that the test can break.
func faulty(disk *cutDisk, signer *cutSigner) func(*testnet.Config) {
	return func(cfg *testnet.Config) {
		fs := cfg.FS
		cfg.FS = func(name string) vfs.FS {
			if name == "dave" {
				return errorfs.Wrap(fs(name), disk)
			}
			return fs(name)
		}
		cfg.EditValidator = func(name string, c *validator.Config) {
			if name == "dave" {
				signer.Signer = c.Signer
				c.Signer = signer
			}
		}
	}
}

// payNow makes a payment of cents and does not wait for it.
func payNow(t *testing.T, ctx context.Context, from, to *testnet.Peer, cents uint64) fastpay.ID {
	t.Helper()
	id, err := from.Client.Pay(ctx, orderOf(to, cents))
	require.NoError(t, err)
	return id
}

// orderOf returns a payment order of cents.
func orderOf(to *testnet.Peer, cents uint64) client.Order {
	return client.Order{
		To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(cents * testnet.Dollar / 100),
		Parents: client.Parents{Auto: true},
	}
}

// failingConditions returns a peer's failing health conditions.
func failingConditions(p *testnet.Peer) map[string]health.Severity {
	out := make(map[string]health.Severity)
	for _, c := range health.Standing(p.Health()) {
		out[c.Name] = c.Severity
	}
	return out
}

// A validator refuses a chain with a different genesis than its store's, because it would vote on the wrong balances.
func TestOtherChainIsRefused(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		small := func(cfg *testnet.Config) {
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
		}
		v := startVirtual(t, 8, small)
		require.NoError(t, v.WaitReady(ctx))
		id := pay(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
		requireStage(t, ctx, v.Peer("bob"), id, fastpay.StageFinalized)
		disk := v.crash(t, "dave")
		v.close(t)

		w := startReady(t, ctx, 8, small)
		defer w.close(t)
		w.crash(t, "dave")
		w.restart(t, "dave", disk)
		w.wantErr = validator.ErrOtherChain
		select {
		case <-w.Peer("dave").Done():
		case <-ctx.Done():
			require.Fail(t, "dave runs on another chain")
		}
		require.ErrorIs(t, w.Peer("dave").Stop(), validator.ErrOtherChain)
	})
}

// A shop reports a health condition when its application refuses all further messages.
func TestGoneReceiverIsReported(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 12, func(cfg *testnet.Config) {
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
			cfg.EditClient = func(_ string, c *client.Config) {
				c.Deliverer = orders.DelivererFunc(func(context.Context, fastpay.ID, orders.Message) error { return orders.ErrGone })
			}
		})
		defer v.close(t)
		bob := v.Peer("bob")
		require.NotContains(t, failingConditions(bob), "receiver")
		id := pay(t, ctx, v.Peer("alice"), bob, 1)
		requireStage(t, ctx, bob, id, fastpay.StageFinalized)
		synctest.Wait()
		require.Equal(t, health.Degraded, failingConditions(bob)["receiver"])
	})
}

//go:build e2e

package testnet_test

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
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

// A validator loses power before the sync of its vote, between the sync and the signature, and after the signature. A
// vote that may have been published is kept: the conflicting payment is refused, and the repeated vote is identical. A
// vote that cannot have been published is lost, and only one of the two payments gets a vote.
func TestVoteIsTheSameAfterACrashAtAnyMoment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		disk, signer := &cutDisk{}, &cutSigner{}
		v := startReady(t, ctx, 5, func(cfg *testnet.Config) {
			faulty(disk, signer)(cfg)
			cfg.Clients = []testnet.Account{{Name: "alice", Balance: testnet.Dollar}, {Name: "bob", Balance: testnet.Dollar}, {Name: "carol", Balance: testnet.Dollar}}
			cfg.Aggregators, cfg.Manual = 0, true // a block during a restart would use the slot
		})
		defer v.close(t)
		for _, p := range v.Clients() {
			require.NoError(t, p.Stop())
		}
		for _, moment := range []struct {
			name   string
			payer  string
			arm    func(*powerCut)
			spoken bool // the vote may have been published
		}{
			{"before the sync", "alice", disk.beforeSync.Store, false},
			{"before the signature", "bob", signer.before.Store, true},
			{"after the signature", "carol", signer.after.Store, true},
		} {
			payer := v.manualPayer(t, moment.payer)
			payee := common.HexToAddress("0xbeef")
			first, second := payer.sign(t, payer.envelope(payee, 1)), payer.sign(t, func() fastpay.Envelope {
				env := payer.envelope(payee, 1)
				env.Amount = *uint256.NewInt(7)
				return env
			}())
			// Read the chain state first, so that nothing else is in progress at the crash.
			require.NoError(t, v.Peer("dave").Replica.AddPayment(fastpay.Payment{Tx: first}))
			cut := &powerCut{net: v, name: "dave"}
			moment.arm(cut)
			_, err := v.stranger(t, ctx, "before "+moment.payer, nil).Submit(ctx, v.Peer("dave").Node.ID(), []fastpay.Payment{{Tx: first}})
			require.Error(t, err, "%s: dave answered without power", moment.name)
			require.NotNil(t, cut.disk, moment.name)
			moment.arm(nil)
			require.NoError(t, v.Peer("dave").Stop())
			v.restart(t, "dave", cut.disk)
			require.NoError(t, v.WaitReady(ctx))
			hand := v.stranger(t, ctx, "after "+moment.payer, nil)
			if moment.spoken {
				hand.refused(t, ctx, "dave", fastpay.Equivocation, second)
				again := hand.vote(t, ctx, "dave", first)
				want := v.batch(t, ctx, "dave", first.ID()).Certificate(0)
				require.Equal(t, want.Encode(), again.Encode(), moment.name)
			} else {
				hand.vote(t, ctx, "dave", second)
				hand.refused(t, ctx, "dave", fastpay.Equivocation, first)
			}
			_, voted := certificate(v.Peer("dave"), first.ID(), v.signer("dave"))
			require.Equal(t, moment.spoken, voted, moment.name)
		}
		for _, p := range v.validators() {
			require.NoError(t, p.Validator.Halted())
		}
	})
}

// A validator loses power while payments flow, and only part of its unsynced data reaches the disk. After the restart
// it signs again, and keeps every vote that any peer holds.
func TestTornDiskKeepsEveryVote(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 6, func(cfg *testnet.Config) {
			four(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		random := rand.New(rand.NewPCG(6, 6))
		var ids []fastpay.ID
		for round := range 4 {
			for range 3 {
				ids = append(ids, payNow(t, ctx, alice, bob, 10), payNow(t, ctx, bob, carol, 5))
			}
			time.Sleep(time.Duration(random.IntN(50_000)) * time.Microsecond)
			torn := v.disks["dave"].CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: random})
			v.net.Host("dave").Kill()
			require.NoError(t, v.Peer("dave").Stop())
			time.Sleep(time.Duration(1+random.IntN(3)) * time.Second)
			v.restart(t, "dave", torn)
			require.NoError(t, v.WaitReady(ctx), "round %d", round)
		}
		for _, id := range ids {
			requireStage(t, ctx, carol, id, fastpay.StageCertified)
		}
		// Wait until it signs again. Right after the restart it receives payments with their QCs, and does not vote for
		// those.
		require.NoError(t, v.Peer("dave").Validator.AwaitSigning(ctx, v.Committee().ID()))
		var last fastpay.ID
		var cents uint64
		for voted := false; !voted; cents++ {
			last = payNow(t, ctx, alice, carol, 1)
			ids = append(ids, last)
			waitBoard(t, ctx, v.Peer("dave"), "the quorum", func(b *fastpay.Board) bool { _, ok := b.QC(last); return ok })
			_, voted = certificate(v.Peer("dave"), last, v.signer("dave"))
		}
		waitBoard(t, ctx, v.Peer("edgar"), "dave's vote", func(b *fastpay.Board) bool {
			_, voted := b.Certificate(last, v.signer("dave"))
			return voted
		})
		for _, id := range ids {
			findStage(t, ctx, carol, id, fastpay.StageFinalized)
		}
		v.requireBalances(t, ctx, carol, map[string]uint64{
			"alice": 15*testnet.Dollar - (120+cents)*testnet.Dollar/100, "bob": 5*testnet.Dollar + 60*testnet.Dollar/100,
			"carol": 5*testnet.Dollar + (60+cents)*testnet.Dollar/100,
		})
		v.requireSound(t)
	})
}

// A validator restarts with a disk from before its last votes. It finds those votes at the other validators, signs
// nothing more in the epoch, not even the payments that waited for its recovery, and reports why. The other three
// continue.
func TestRolledBackDiskAbstains(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 9, func(cfg *testnet.Config) {
			attacked(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		require.NoError(t, v.Peer("mallory").Stop())
		mallory := v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		old := v.disks["dave"].CrashClone(vfs.CrashCloneCfg{})

		voted := mallory.sign(t, mallory.envelope(bob.Client.Address(), 1))
		other := mallory.sign(t, mallory.envelope(alice.Client.Address(), 1))
		hand.vote(t, ctx, "dave", voted)
		hand.vote(t, ctx, "edgar", voted)
		waitBoard(t, ctx, v.Peer("frank"), "dave's vote", func(b *fastpay.Board) bool {
			_, ok := b.Certificate(voted.ID(), v.signer("dave"))
			return ok
		})
		v.crash(t, "dave")
		v.net.Partition([]string{"dave"}, []string{"edgar", "frank", "grace"})
		v.restart(t, "dave", old)
		// The conflicting payment waits at Dave during his recovery.
		late := v.stranger(t, ctx, "late", nil)
		reject := late.refused(t, ctx, "dave", fastpay.TemporaryUnavailable, other)
		require.Contains(t, reject.Text, "recovering")
		v.net.Heal()
		require.NoError(t, v.WaitReady(ctx))

		hand = late
		for range 3 {
			reject := hand.refused(t, ctx, "dave", fastpay.TemporaryUnavailable, other)
			require.Contains(t, reject.Text, "rolled back")
			require.Contains(t, reject.Text, voted.ID().String())
			waitBlocks(t, ctx, v.Peer("dave"), 1)
		}
		paid := payCents(t, ctx, alice, bob, 100)
		waitStage(t, ctx, bob, paid, fastpay.StageFinalized)
		for _, id := range []fastpay.ID{other.ID(), paid} {
			_, ok := certificate(v.Peer("edgar"), id, v.signer("dave"))
			require.False(t, ok, "dave voted again")
		}
		require.Zero(t, metric(t, v.Peer("dave"), "allegro_validator_signing", nil))
		v.requireSound(t, mallory.address)
	})
}

// A validator's disk fails to sync. The validator reports that to the waiting submitter, never signs again, and still
// serves its data. The other three continue.
func TestBrokenDiskStopsTheSigner(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		disk, signer := &cutDisk{}, &cutSigner{}
		v := startReady(t, ctx, 7, func(cfg *testnet.Config) {
			attacked(cfg)
			faulty(disk, signer)(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		alice, bob, dave := v.Peer("alice"), v.Peer("bob"), v.Peer("dave")
		require.NoError(t, v.Peer("mallory").Stop())
		mallory := v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		before := mallory.sign(t, mallory.envelope(bob.Client.Address(), 1))
		earlier := hand.vote(t, ctx, "dave", before)

		disk.broken.Store(true)
		paid := mallory.sign(t, mallory.after(before, bob.Client.Address(), 1))
		asked := time.Now()
		reject := hand.refused(t, ctx, "dave", fastpay.TemporaryUnavailable, paid)
		require.Contains(t, reject.Text, "stopped signing")
		require.Contains(t, reject.Text, "check the disk")
		require.Less(t, time.Since(asked), 5*time.Second, "the submitter was left waiting")
		require.ErrorIs(t, dave.Validator.Halted(), replica.ErrStoreFailed)

		// The others are connected to it, and do not count on its vote.
		_, err := alice.Node.Await(ctx, v.Committee().ID(), func(r p2p.Readiness) bool { return r.Weight == 3 })
		require.NoError(t, err)
		require.Equal(t, map[string]health.Severity{"quorum": health.Degraded, "committee": health.Degraded}, failingConditions(alice))

		disk.broken.Store(false) // too late: the state of the disk is unknown
		hand.refused(t, ctx, "dave", fastpay.TemporaryUnavailable, paid)
		again := hand.vote(t, ctx, "dave", before)
		require.Equal(t, earlier.Encode(), again.Encode(), "a published vote is repeated")
		resp, err := hand.Sync(ctx, dave.Node.ID(), syncIDs(before.ID(), paid.ID()))
		require.NoError(t, err)
		require.Len(t, resp.Items, 2, "sync is served")

		other := payCents(t, ctx, alice, bob, 100)
		_, voted := certificate(v.Peer("edgar"), other, v.signer("dave"))
		require.False(t, voted)
		require.ErrorIs(t, dave.Stop(), replica.ErrStoreFailed)

		// After a restart on the same disk, the stored votes are kept.
		v.restart(t, "dave", v.disks["dave"].CrashClone(vfs.CrashCloneCfg{}))
		require.NoError(t, v.WaitReady(ctx))
		next := payCents(t, ctx, alice, bob, 100)
		waitBoard(t, ctx, v.Peer("edgar"), "dave's vote", func(b *fastpay.Board) bool {
			_, ok := b.Certificate(next, v.signer("dave"))
			return ok
		})
		v.requireSound(t)
	})
}

// The disks of a validator, a wallet and an aggregator fill up, so that their write-ahead logs cannot be flushed. Each
// reports that without any payment, and commits to nothing more. With free space and a restart they continue.
func TestFullDiskIsReported(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var full atomic.Bool
		names, stores := []string{"dave", "alice", "olivia"}, make(map[string]*replica.Store)
		v := startReady(t, ctx, 11, func(cfg *testnet.Config) {
			fs := cfg.FS
			cfg.FS = func(name string) vfs.FS {
				return errorfs.Wrap(fs(name), errorfs.InjectorFunc(func(op errorfs.Op) error {
					if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") && full.Load() {
						return syscall.ENOSPC
					}
					return nil
				}))
			}
			cfg.EditValidator = func(name string, c *validator.Config) { stores[name] = c.Store }
			cfg.EditClient = func(name string, c *client.Config) { stores[name] = c.Store }
			cfg.EditAggregator = func(name string, c *aggregator.Config) { stores[name] = c.Store }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		first := pay(t, ctx, alice, bob, 1)
		requireStage(t, ctx, bob, first, fastpay.StageFinalized)

		full.Store(true)
		for _, name := range names {
			for i := range 20 { // more than is kept in memory
				require.NoError(t, stores[name].Put(map[string][]byte{"~" + strconv.Itoa(i): make([]byte, 1<<20)}, true))
			}
			select {
			case <-stores[name].Broken():
			case <-ctx.Done():
				require.Fail(t, "the store did not fail", name)
			}
			require.Equal(t, health.Down, failingConditions(v.Peer(name))["store"], name)
		}
		synctest.Wait()
		require.ErrorIs(t, v.Peer("dave").Validator.Halted(), syscall.ENOSPC)
		require.Equal(t, health.Down, failingConditions(v.Peer("dave"))["signing"])
		require.Equal(t, health.Down, failingConditions(v.Peer("olivia"))["archive"])
		_, err := alice.Client.Pay(ctx, orderOf(bob, 100))
		require.ErrorIs(t, err, syscall.ENOSPC)

		full.Store(false)
		for _, name := range names {
			require.ErrorIs(t, v.Peer(name).Stop(), replica.ErrStoreFailed)
			v.restart(t, name, v.disks[name].CrashClone(vfs.CrashCloneCfg{}))
		}
		require.NoError(t, v.WaitReady(ctx))
		next := pay(t, ctx, v.Peer("alice"), bob, 1)
		waitBoard(t, ctx, v.Peer("olivia"), "dave's vote", func(b *fastpay.Board) bool {
			_, ok := b.Certificate(next, v.signer("dave"))
			return ok
		})
		v.requireSound(t)
	})
}

// certificate returns a peer's copy of a validator's vote.
func certificate(p *testnet.Peer, id fastpay.ID, signer int) (c *fastpay.Certificate, ok bool) {
	p.Replica.Read(func(b *fastpay.Board) { c, ok = b.Certificate(id, signer) })
	return c, ok
}

// signer returns a validator's signer index.
func (v *virtual) signer(name string) int {
	id := v.Committee().ID()
	for i := range v.Committee().Len() {
		if v.File().MemberName(id, i) == name {
			return i
		}
	}
	return -1
}

//go:build e2e

package testnet_test

import (
	"context"
	"errors"
	"math/big"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// quickEpochs configures a network whose committee can change quickly: one-second blocks, and a maximum lifetime of 30
// s.
func quickEpochs(cfg *testnet.Config) {
	four(cfg)
	cfg.BlockTime = time.Second
	cfg.EditFile = func(f *netfile.File) {
		f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds, f.Limits.MaxLifeSeconds = f.Chain.LeastSettleSeconds(), 20, 30
	}
}

// rarePolls is like quickEpochs, but peers poll for a committee change as seldom as with the default limits. The first epoch
// ends after three minutes.
func rarePolls(cfg *testnet.Config) {
	quickEpochs(cfg)
	edit := cfg.EditFile
	cfg.EditFile = func(f *netfile.File) {
		edit(f)
		f.Limits.MaxLifeSeconds, f.Committees[0].End = 140, uint64(time.Now().Unix())+180
	}
}

// approve makes the operators of validators approve a proposal.
func (*virtual) approve(t *testing.T, ctx context.Context, p *fastpay.Proposal, by []*testnet.Peer) {
	t.Helper()
	for _, peer := range by {
		_, err := peer.Validator.Successions().Await(ctx, p.Hash())
		require.NoError(t, err)
		_, err = peer.Validator.Approve(ctx, p.Hash())
		require.NoError(t, err)
	}
}

// propose makes a validator propose the next committee with changed members. proofs covers the new vote keys.
func (v *virtual) propose(t *testing.T, by string, start uint64, change func([]netfile.Member) []netfile.Member, proofs map[netfile.Key][]byte) *fastpay.Proposal {
	t.Helper()
	member := v.Peer(by).Validator
	all := member.Successions().Network().AllCommittees()
	next := all[len(all)-1]
	next.Epoch, next.Start, next.End, next.Members = next.Epoch+1, start, start+1<<30, change(next.Members)
	p, err := member.Propose(t.Context(), next, proofs)
	require.NoError(t, err)
	return p
}

// A validator leaves the committee. Nothing is restarted, no payment fails, and none waits longer than the handover
// between the epochs.
func TestAnotherCommitteeTakesOverWhilePeoplePay(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 70, quickEpochs)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		start := uint64(time.Now().Unix()) + 45
		p := v.propose(t, "dave", start, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		var last fastpay.ID
		for time.Now().Unix() < int64(start)+10 {
			began := time.Now()
			last = payCents(t, ctx, alice, bob, 1)
			require.Less(t, time.Since(began), 20*time.Second)
			time.Sleep(time.Second)
		}
		qc, err := bob.Client.QC(last)
		require.NoError(t, err)
		require.Equal(t, p.Committee().ID(), qc.Committee().ID())
	})
}

// Wallets miss a committee change, and each pays as soon as it is back. A payment that is signed without knowledge of the change
// would be refused, and would block its account until it expires.
func TestWalletPaysAtOnceAfterMissingACommitteeChange(t *testing.T) {
	t.Parallel()
	stopped := []struct {
		name  string
		until time.Duration // after the start of the new epoch
	}{{"before-start", -12 * time.Second}, {"after-start", 5 * time.Second}, {"after-end", 35 * time.Second}}
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 77, func(cfg *testnet.Config) {
			rarePolls(cfg)
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
			for _, wallet := range stopped {
				cfg.Clients = append(cfg.Clients, testnet.Account{Name: wallet.name, Balance: testnet.Dollar})
			}
		})
		defer v.close(t)
		alice, bob, disks := v.Peer("alice"), v.Peer("bob"), make(map[string]*vfs.MemFS)
		for _, wallet := range stopped {
			disks[wallet.name] = v.crash(t, wallet.name)
		}
		v.cutOff("alice")
		start := time.Now().Add(150 * time.Second)
		p := v.propose(t, "dave", uint64(start.Unix()), func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])

		time.Sleep(time.Until(start) - 18*time.Second)
		v.net.Heal()
		_, err := alice.Node.Await(ctx, v.Committee().ID(), p2p.Readiness.QuorumReachable)
		require.NoError(t, err)
		payCents(t, ctx, alice, bob, 1)

		for _, wallet := range stopped {
			time.Sleep(time.Until(start.Add(wallet.until)))
			v.restart(t, wallet.name, disks[wallet.name])
			payCents(t, ctx, v.Peer(wallet.name), bob, 1)
		}
	})
}

// slowStart is a follower whose node takes a second to answer for the first time.
type slowStart struct{ client.Follower }

func (f slowStart) Run(ctx context.Context, handle func(tempo.Update) error) error {
	time.Sleep(time.Second)
	return f.Follower.Run(ctx, handle)
}

// slowBook answers a request for a successor just before it times out.
type slowBook struct{}

func (slowBook) Successors(p2p.SuccessionRequest) p2p.SuccessionResponse {
	time.Sleep(9 * time.Second)
	return p2p.SuccessionResponse{}
}

// All peers have the succession two blocks after the start is final. The validator that is replaced answers slowly, and
// Alice receives the choice before she knows the chain's time.
func TestHandoverWaitsForNoPeer(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 78, func(cfg *testnet.Config) {
			rarePolls(cfg)
			cfg.EditClient = func(_ string, c *client.Config) { c.Follower = slowStart{c.Follower} }
		})
		defer v.close(t)
		v.impostor(t, ctx, "grace", func(cfg *p2p.Config, _ *p2ptest.Recorder) { cfg.Successions = slowBook{} })
		start := time.Now().Add(150 * time.Second)
		withoutGrace := func(m []netfile.Member) []netfile.Member {
			return slices.DeleteFunc(slices.Clone(m), func(m netfile.Member) bool { return m.Name == "grace" })
		}
		p := v.propose(t, "dave", uint64(start.Unix()), withoutGrace, nil)
		v.approve(t, ctx, p, []*testnet.Peer{v.Peer("dave"), v.Peer("edgar"), v.Peer("frank")})
		time.Sleep(time.Until(start) - 5*time.Second)
		v.crash(t, "alice")
		v.restart(t, "alice", vfs.NewCrashableMem())

		dave := v.Peer("dave")
		waitBoard(t, ctx, dave, "the start", func(b *fastpay.Board) bool { return b.Finalized().Time >= p.Committee().Start() })
		waitBlocks(t, ctx, dave, 2)
		for _, name := range []string{"dave", "edgar", "frank", "alice", "bob", "olivia"} {
			require.NotEmpty(t, v.Peer(name).Node.Members(p.Committee().ID()), name)
		}
	})
}

// A validator with an empty store reads approvals of a proposal that it cannot fetch yet. It waits for the proposal. If
// it skipped the approvals, it would vote for payments that outlive the epoch.
func TestApprovalsWaitForTheirProposal(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 71, quickEpochs)
		defer v.close(t)
		v.crash(t, "grace")
		p := v.propose(t, "dave", uint64(time.Now().Unix())+600, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		waitBlocks(t, ctx, v.Peer("dave"), 3)
		v.cutOff("grace")
		v.restart(t, "grace", vfs.NewCrashableMem())
		waitBlocks(t, ctx, v.Peer("dave"), 20)
		v.net.Heal()
		book := v.Peer("grace").Validator.Successions()
		require.Eventually(t, func() bool { return len(book.ApprovedBy(p.Hash())) == 3 }, time.Minute, time.Second)
	})
}

// A validator that is cut off reads the approvals of a proposal, and its node prunes them before the proposal arrives.
func TestApprovalsOutlastTheirLogs(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const kept = 16 // blocks
		v := startReady(t, ctx, 72, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			cfg.EditChain = func(c *devchain.Config) { c.KeepReceipts = kept }
		})
		defer v.close(t)
		v.cutOff("grace")
		p := v.propose(t, "dave", uint64(time.Now().Unix())+600, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		waitBlocks(t, ctx, v.Peer("dave"), 2*kept)
		v.net.Heal()
		book := v.Peer("grace").Validator.Successions()
		require.Eventually(t, func() bool { return len(book.ApprovedBy(p.Hash())) == 3 }, time.Minute, time.Second)
	})
}

// failingMemos is a node that returns no logs of approvals while failing is set.
type failingMemos struct {
	*tempo.Chain
	failing *atomic.Bool
}

func (n failingMemos) Memos(ctx context.Context, token, account common.Address, from, to uint64) ([]tempo.Memo, error) {
	if n.failing.Load() {
		return nil, errors.New("logs are disabled")
	}
	return n.Chain.Memos(ctx, token, account, from, to)
}

// A validator that cannot apply approvals stops following the chain, although its node delivers blocks. Its health names the
// cause: first the logs, and then the missing proposal.
func TestHealthExplainsAWaitForApprovals(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var failing atomic.Bool
		v := startReady(t, ctx, 75, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			cfg.EditValidator = func(name string, c *validator.Config) {
				if name == "grace" {
					c.Chain = failingMemos{c.Chain.(*tempo.Chain), &failing}
				}
			}
		})
		defer v.close(t)
		grace := v.Peer("grace")
		waitBlocks(t, ctx, grace, 3) // a failure of the first read would make it skip the earlier approvals
		failing.Store(true)
		v.cutOff("grace")
		p := v.propose(t, "dave", uint64(time.Now().Unix())+600, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		awaitRemedy(t, ctx, grace, "chain", "check that the chain node returns logs")
		require.Contains(t, conditionOf(t, grace, "chain").Text, "logs are disabled")

		failing.Store(false)
		awaitRemedy(t, ctx, grace, "chain", "connect this validator to one that has approved the proposal")
		chain := conditionOf(t, grace, "chain")
		require.Equal(t, health.Down, chain.Severity)
		require.Contains(t, chain.Text, p.Hash().Hex())

		v.net.Heal()
		awaitRemedy(t, ctx, grace, "chain", "")
		_, paused := grace.Validator.ChainPause()
		require.False(t, paused)
	})
}

// rationedMemos is a node whose rate limit allows the logs of 15,000 blocks between two errors.
type rationedMemos struct {
	*tempo.Chain
	used uint64
}

func (n *rationedMemos) Memos(ctx context.Context, token, account common.Address, from, to uint64) ([]tempo.Memo, error) {
	if n.used += to - from + 1; n.used > 15_000 {
		n.used = 0
		return nil, tempo.ErrUnreachable
	}
	return n.Chain.Memos(ctx, token, account, from, to)
}

// floodedMemos is a node at which each long range of blocks ends with so many approvals of one stranger that a scan pauses.
type floodedMemos struct {
	*tempo.Chain
}

func (n floodedMemos) Memos(ctx context.Context, token, account common.Address, from, to uint64) ([]tempo.Memo, error) {
	memos, err := n.Chain.Memos(ctx, token, account, from, to)
	if err != nil || to-from < 1000 {
		return memos, err
	}
	var flood tempo.Memo
	flood.From, flood.Amount = common.BigToAddress(new(big.Int).SetUint64(from)), *uint256.NewInt(1)
	flood.Block, err = n.HeaderByNumber(ctx, to)
	return append(memos, slices.Repeat([]tempo.Memo{flood}, 70_000)...), err
}

// A validator does not vote until it has read the approvals that it has missed, so an error must not restart that read.
func TestApprovalsAreReadDespiteARateLimit(t *testing.T) {
	missApprovals(t, 0, func(c *tempo.Chain) validator.Chain { return &rationedMemos{Chain: c} })
}

func TestApprovalsAreReadDespiteAFlood(t *testing.T) {
	missApprovals(t, 2, func(c *tempo.Chain) validator.Chain { return floodedMemos{c} })
}

// missApprovals restarts a validator 16,000 blocks after three approvals that it has missed. It must read them, and the
// approvals of the zero hash by the given number of strangers. wrap returns a validator's node.
func missApprovals(t *testing.T, strangers int, wrap func(*tempo.Chain) validator.Chain) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 73, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			cfg.EditValidator = func(_ string, c *validator.Config) { c.Chain = wrap(c.Chain.(*tempo.Chain)) }
		})
		defer v.close(t)
		disks := map[string]*vfs.MemFS{"grace": v.crash(t, "grace")}
		p := v.propose(t, "dave", uint64(time.Now().Unix())+100_000, func(m []netfile.Member) []netfile.Member { return m[:3] }, nil)
		v.approve(t, ctx, p, v.validators()[:3])
		waitBlocks(t, ctx, v.Peer("dave"), 5)
		disks["dave"] = v.crash(t, "dave") // he has the proposal
		for _, peer := range v.Peers {
			require.NoError(t, peer.Stop())
		}
		for range 16_000 {
			_, err := v.Chain.Mine()
			require.NoError(t, err)
		}
		for name, disk := range disks {
			v.restart(t, name, disk)
		}
		book := v.Peer("grace").Validator.Successions()
		require.Eventually(t, func() bool {
			return len(book.ApprovedBy(p.Hash())) == 3 && len(book.ApprovedBy(common.Hash{})) == strangers
		}, time.Minute, time.Second)
	})
}

package testnet_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// powerSwitch turns chain nodes off and on. While they are off, every request fails and no block is reported.
type powerSwitch struct {
	mu sync.Mutex
	on chan struct{} // closed while on
}

func newPowerSwitch(on bool) *powerSwitch {
	m := &powerSwitch{on: make(chan struct{})}
	if on {
		close(m.on)
	}
	return m
}

func (m *powerSwitch) turnOn() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.on)
}

func (m *powerSwitch) state() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.on
}

// err returns the error of a request, or nil while the power is on.
func (m *powerSwitch) err() error {
	select {
	case <-m.state():
		return nil
	default:
		return fmt.Errorf("no power: %w", tempo.ErrUnreachable)
	}
}

// node is a validator's chain node behind a switch.
type node struct {
	validator.Chain
	follower validator.Follower
	power    *powerSwitch
}

func (n *node) HeaderByNumber(ctx context.Context, number uint64) (tempo.Header, error) {
	if err := n.power.err(); err != nil {
		return tempo.Header{}, err
	}
	return n.Chain.HeaderByNumber(ctx, number)
}

func (n *node) Account(ctx context.Context, block tempo.Header, token, owner common.Address, nonceKey uint256.Int) (tempo.Account, error) {
	if err := n.power.err(); err != nil {
		return tempo.Account{}, err
	}
	return n.Chain.Account(ctx, block, token, owner, nonceKey)
}

func (n *node) CanTransfer(ctx context.Context, block tempo.Header, token, from, to common.Address, memo common.Hash) error {
	if err := n.power.err(); err != nil {
		return err
	}
	return n.Chain.CanTransfer(ctx, block, token, from, to, memo)
}

func (n *node) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	if err := n.power.err(); err != nil {
		return common.Hash{}, err
	}
	return n.Chain.Send(ctx, raw)
}

func (n *node) NonceAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int) (uint64, error) {
	if err := n.power.err(); err != nil {
		return 0, err
	}
	return n.Chain.NonceAt(ctx, number, hash, owner, nonceKey)
}

func (n *node) OutcomeAt(ctx context.Context, number uint64, hash common.Hash, owner common.Address, nonceKey uint256.Int, nonce uint64) (*tx76.Outcome, error) {
	if err := n.power.err(); err != nil {
		return nil, err
	}
	return n.Chain.OutcomeAt(ctx, number, hash, owner, nonceKey, nonce)
}

func (n *node) Run(ctx context.Context, handle func(tempo.Update) error) error {
	return n.follower.Run(ctx, func(u tempo.Update) error {
		select {
		case <-n.power.state():
		case <-ctx.Done():
			return ctx.Err()
		}
		return handle(u)
	})
}

// behindSwitch puts every validator's node behind a switch.
func behindSwitch(m *powerSwitch) func(*testnet.Config) {
	return func(cfg *testnet.Config) {
		edit := cfg.EditValidator
		cfg.EditValidator = func(name string, c *validator.Config) {
			n := &node{c.Chain, c.Follower, m}
			c.Chain, c.Follower = n, n
			if edit != nil {
				edit(name, c)
			}
		}
	}
}

// Validators start before their nodes respond. They connect, serve sync and refuse payments temporarily. When the nodes
// come up, they vote without a restart.
func TestValidatorsWaitForTheirNode(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		power := newPowerSwitch(false)
		v := startReady(t, ctx, 21, func(cfg *testnet.Config) {
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
			behindSwitch(power)(cfg)
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		hand := v.stranger(t, ctx, "stranger", nil)
		id := payNow(t, ctx, alice, bob, 1000)
		time.Sleep(30 * time.Second)
		for _, p := range v.validators() {
			var tx *fastpay.Tx
			alice.Replica.Read(func(b *fastpay.Board) { tx, _ = b.Tx(id) })
			reject := hand.refused(t, ctx, p.Name, fastpay.TemporaryUnavailable, tx)
			require.Contains(t, reject.Text, "has not reported a finalized block")
			resp, err := hand.Sync(ctx, p.Node.ID(), syncIDs(id))
			require.NoError(t, err)
			require.Len(t, resp.Items, 1)
		}
		power.turnOn()
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// stuckFollower follows a node that has only the genesis block. The node takes a second to start.
type stuckFollower struct{ chain validator.Chain }

func (f stuckFollower) Run(ctx context.Context, handle func(tempo.Update) error) error {
	time.Sleep(time.Second)
	genesis, err := f.chain.HeaderByNumber(ctx, 0)
	if err != nil {
		return err
	}
	if err := handle(tempo.Update{Latest: genesis, Finalized: genesis, LatestSeen: time.Now(), FinalizedSeen: time.Now()}); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// A validator that restarts with a faulty node reports that it does not vote, although its Heads are older than those of
// its previous run. It withdraws the report after the repair.
func TestRestartedValidatorReportsItsFaultyNode(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*validator.Config){
		"silent": func(c *validator.Config) {
			n := &node{c.Chain, c.Follower, newPowerSwitch(false)}
			c.Chain, c.Follower = n, n
		},
		"behind": func(c *validator.Config) { c.Follower = stuckFollower{c.Chain} },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				var faulty bool
				v := startReady(t, ctx, 22, func(cfg *testnet.Config) {
					cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
					edit := cfg.EditValidator
					cfg.EditValidator = func(name string, c *validator.Config) {
						if edit != nil {
							edit(name, c)
						}
						if faulty {
							fault(c)
						}
					}
				})
				defer v.close(t)
				alice, bob := v.Peer("alice"), v.Peer("bob")
				waitStage(t, ctx, v.Peer("edgar"), payNow(t, ctx, alice, bob, 100), fastpay.StageFinalized)
				waitBlocks(t, ctx, v.Peer("edgar"), 2)

				for _, want := range [][]p2p.Lack{{p2p.LackVotes}, nil} {
					faulty = want != nil
					var heads []*fastpay.Head
					alice.Replica.Read(func(b *fastpay.Board) { heads = b.Heads(v.Committee().ID()) })
					require.NoError(t, v.Peer("edgar").Stop())
					v.restart(t, "edgar", v.disks["edgar"])
					for _, h := range heads { // after a quick restart, gossip may return a validator's own last Head
						if err := v.Peer("edgar").Replica.GossipHead("", h); err != nil {
							require.ErrorIs(t, err, fastpay.ErrKnown)
						}
					}
					time.Sleep(time.Minute)
					for _, p := range []*testnet.Peer{alice, v.Peer("dave")} {
						members := p.Node.Members(v.Committee().ID())
						edgar := members[slices.IndexFunc(members, func(m p2p.MemberInfo) bool { return m.Name == "edgar" })]
						require.True(t, edgar.Reached())
						require.Equal(t, want, edgar.Lacks, "at %s", p.Name)
					}
				}
			})
		})
	}
}

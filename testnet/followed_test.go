//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ed25519"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// awaitRemedy waits until a peer's health condition has a remedy. An empty remedy waits until the condition is healthy.
func awaitRemedy(t *testing.T, ctx context.Context, p *testnet.Peer, condition, remedy string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for got := remedy + "?"; got != remedy; time.Sleep(time.Second) {
		require.NoError(t, ctx.Err(), "the remedy of %s for %s is %q, want %q", p.Name, condition, got, remedy)
		for _, c := range p.Health() {
			if c.Name == condition {
				got = c.Remedy
			}
		}
	}
}

// After the last epoch has ended, the operators can still choose the next committee, as the error advises, and payments
// resume.
func TestEndedCommitteeErrorRemedyWorks(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 71, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			limits := cfg.EditFile
			cfg.EditFile = func(f *netfile.File) {
				limits(f)
				f.Committees[0].End = uint64(time.Now().Unix()) + 20
			}
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		time.Sleep(21 * time.Second)
		const remedy = "have the validators' operators choose the next committee (allegro committee propose)"
		awaitRemedy(t, ctx, alice, "term", remedy)
		_, err := alice.Client.Pay(ctx, orderOf(bob, 1))
		require.ErrorContains(t, err, "payments resume when its operators have chosen one (allegro committee propose)")

		same := func(m []netfile.Member) []netfile.Member { return m }
		var now uint64
		v.Peer("dave").Replica.Read(func(b *fastpay.Board) { now = b.Latest().Time })
		early := v.propose(t, "dave", now+30, same, nil)
		_, err = v.Peer("dave").Validator.Approve(ctx, early.Hash())
		require.ErrorContains(t, err, "must start more than the network's max_life of 30 s from now: propose it again with a later start")
		p := v.propose(t, "dave", uint64(time.Now().Unix())+40, same, nil)
		v.approve(t, ctx, p, v.validators())
		awaitRemedy(t, ctx, alice, "term", "wait for the next epoch")
		awaitRemedy(t, ctx, alice, "term", "")
		payCents(t, ctx, alice, bob, 1)
	})
}

// Restarting the missing validators, as the health conditions advise, clears those conditions.
func TestMissingValidatorsAreBroughtBack(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 72, four)
		defer v.close(t)
		dave := v.Peer("dave")
		edgar := v.crash(t, "edgar")
		awaitRemedy(t, ctx, dave, "quorum", "restore the missing validators")
		frank := v.crash(t, "frank")
		awaitRemedy(t, ctx, dave, "quorum", "restore validators with a total weight of 1: until then no payments can be certified")
		v.restart(t, "dave", v.crash(t, "dave"))
		dave = v.Peer("dave")
		awaitRemedy(t, ctx, dave, "signing", "start the unreachable validators: this one signs once a quorum has responded")

		v.restart(t, "edgar", edgar)
		awaitRemedy(t, ctx, dave, "signing", "")
		awaitRemedy(t, ctx, dave, "quorum", "restore the missing validators")
		v.restart(t, "frank", frank)
		for _, condition := range []string{"quorum", "committee", "gossip"} {
			awaitRemedy(t, ctx, dave, condition, "")
		}
	})
}

// A validator is connected but silent because its chain node has halted. The other peers advise checking it, and its
// own health names the cause.
func TestValidatorReportsWhyItDoesNotVote(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		power := newPowerSwitch(true)
		v := startReady(t, ctx, 73, func(cfg *testnet.Config) {
			four(cfg)
			cfg.EditValidator = func(name string, c *validator.Config) {
				if name == "edgar" {
					n := &node{c.Chain, c.Follower, power}
					c.Chain, c.Follower = n, n
				}
			}
		})
		defer v.close(t)
		const remedy = "run allegro doctor on those validators; messages that gossip misses arrive later by sync"
		power.off()
		v.restart(t, "edgar", v.crash(t, "edgar"))
		awaitRemedy(t, ctx, v.Peer("dave"), "gossip", remedy)
		awaitRemedy(t, ctx, v.Peer("edgar"), "chain", "check that the chain node is running and that chain.rpc in config.toml points to it")
		power.turnOn()
		awaitRemedy(t, ctx, v.Peer("dave"), "gossip", "")
		awaitRemedy(t, ctx, v.Peer("edgar"), "chain", "")
	})
}

// A validator that has lost votes switches to a new key, as its health condition advises, and signs again.
func TestAValidatorThatHasForgottenVotesGetsAnotherKey(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		next := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		var rotated bool
		v := startReady(t, ctx, 74, func(cfg *testnet.Config) {
			quickEpochs(cfg)
			cfg.EditValidator = func(name string, c *validator.Config) {
				if name == "dave" && rotated {
					c.Signer = validator.NewKeySigner(next)
				}
			}
		})
		defer v.close(t)
		old := v.disks["dave"].CrashClone(vfs.CrashCloneCfg{})
		waitStage(t, ctx, v.Peer("bob"), payCents(t, ctx, v.Peer("alice"), v.Peer("bob"), 1), fastpay.StageFinalized)
		v.crash(t, "dave")
		v.restart(t, "dave", old)
		awaitRemedy(t, ctx, v.Peer("dave"), "signing", "switch to a new vote key for the next committee: allegro key rotate")

		proofs := make(map[netfile.Key][]byte)
		p := v.propose(t, "dave", uint64(time.Now().Unix())+40, func(members []netfile.Member) []netfile.Member {
			members = slices.Clone(members)
			i := slices.IndexFunc(members, func(m netfile.Member) bool { return m.Name == "dave" })
			members[i].Key = netfile.Key(next.Public().(ed25519.PublicKey))
			proofs[members[i].Key] = netfile.SignSeat(v.File().Chain.ID, members[i], next)
			return members
		}, proofs)
		v.approve(t, ctx, p, v.validators())
		for v.Peer("dave").Validator.Successions().Last().ID() != p.Committee().ID() {
			waitBlocks(t, ctx, v.Peer("dave"), 1)
		}
		rotated = true
		v.restart(t, "dave", v.crash(t, "dave"))
		awaitRemedy(t, ctx, v.Peer("dave"), "signing", "")
		payCents(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
	})
}

//go:build e2e

package onchain_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/testnet"
)

// Between T1 and T2, the node of the validator that should submit T2 dies. Another validator submits it. When the node
// returns, its validator catches up and settles payments again.
func TestValidatorsNodeDies(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, func(cfg *testnet.Config) { cfg.Validators = 4 })
		home := n.home("bob", 0)
		t1 := n.pay("alice", "bob", 10)
		n.nodes[home.Name].kill()
		t2 := n.pay("bob", "carol", 10)
		n.wait(n.Peer("carol"), "T2 on the chain", func(b *fastpay.Board) bool { return b.Stage(t2) == fastpay.StageFinalized })
		require.False(t, queued(home, t2), "its node is down: another validator took over")

		n.nodes[home.Name].listen()
		for _, id := range []fastpay.ID{t1, t2} {
			require.Equal(t, fastpay.CauseSettled, n.waitStage(id, fastpay.StageFinalized).Cause)
		}
		n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
		t3 := n.pay("bob", "carol", 1)
		n.until("the validator submits again", func() bool { return queued(home, t3) })
		n.waitStage(t3, fastpay.StageFinalized)
	})
}

// queued reports whether a validator has submitted a payment to its node.
func queued(p *testnet.Peer, id fastpay.ID) bool {
	timeline, _ := p.Replica.Timeline(id)
	return !timeline.Queued.IsZero()
}

// The chain halts for twelve block times. Payments are still certified, none expires by a local clock, and all settle
// afterwards.
func TestChainHalts(t *testing.T) {
	t.Parallel()
	n := start(t, t4, nil)
	n.halt()
	t1, t2 := n.pay("alice", "bob", 10), n.pay("bob", "carol", 10)
	time.Sleep(12 * blockTime)
	n.requireCertifiedOnly(t1)
	n.requireCertifiedOnly(t2)
	n.resume()
	n.waitStage(t1, fastpay.StageFinalized)
	n.waitStage(t2, fastpay.StageFinalized)
	n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}

// sponsorEmpty reports whether a validator's health shows that its sponsor account has no fee tokens.
func sponsorEmpty(t *testing.T, p *testnet.Peer) bool {
	t.Helper()
	return metric(t, p, "allegro_settle_sponsor_dry", "") == 1
}

// The validator that should submit loses its fee tokens. It reports this and stops voting, and the others certify and
// settle. It settles again once it is refunded.
func TestSponsorRunsDry(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, func(cfg *testnet.Config) { cfg.Validators = 4 })
		home, next := n.home("alice", 0), n.home("alice", 1)
		price := uint256.Int(n.File().Fees.MaxFeePerGas[0])
		less := tempo.Fee(n.Committee().Gas().Limit, &price).Uint64() - 1
		n.setBalance(testnet.FeeToken, n.sponsors[home.Name], less)
		t1 := n.pay("alice", "bob", 10)
		n.waitStage(t1, fastpay.StageFinalized)
		require.True(t, sponsorEmpty(t, home))
		require.False(t, sponsorEmpty(t, next))
		require.Equal(t, float64(less), metric(t, home, "allegro_settle_sponsor_balance_units", ""))
		require.Zero(t, submissions(t, home))
		// If the first turn ends before the others know of the empty sponsor, the second is counted without it.
		require.Positive(t, submissions(t, next)+submissions(t, n.home("alice", 2))+submissions(t, n.home("alice", 3)))

		n.setBalance(testnet.FeeToken, n.sponsors[home.Name], testnet.SponsorBalance)
		n.until("the account is seen to have money", func() bool { return !sponsorEmpty(t, home) })
		for _, p := range n.Peers { // a validator that has not received the news would submit first
			n.until(p.Name+" knows that the validator can submit again", func() bool {
				return !slices.ContainsFunc(p.Node.Members(n.Committee().ID()), func(m p2p.MemberInfo) bool { return len(m.Lacks) > 0 })
			})
		}
		// A turn is measured in real time, so on a busy machine the validator can lose one.
		paid := uint64(0)
		for ; paid < 5 && submissions(t, home) == 0; paid++ {
			n.waitStage(n.pay("alice", "bob", 1), fastpay.StageFinalized)
		}
		require.Positive(t, submissions(t, home))
		n.balances(map[string]uint64{"alice": 5 - paid, "bob": 15 + paid})
	})
}

// No block includes a certified payment in time. It expires by the time of a finalized block, not by a local clock: the
// chain is halted until the clocks have passed the expiry. Its slot is then free again.
func TestNobodyMaySubmit(t *testing.T) {
	t.Parallel()
	n := start(t, t4, func(cfg *testnet.Config) {
		edit := cfg.EditFile
		cfg.EditFile = func(f *netfile.File) {
			edit(f)
			f.Limits.DefaultLifeSeconds = f.Limits.MinSettleSeconds + 5 // the shortest lifetime that wallets use
		}
	})
	n.halt()
	id := n.pay("alice", "bob", 10)
	time.Sleep(time.Until(time.Unix(int64(n.tx(id).Envelope().ValidBefore)+2, 0)))
	n.requireCertifiedOnly(id)
	n.resume()
	require.Equal(t, fastpay.CauseUnused, n.waitStage(id, fastpay.StageExpired).Cause)

	again := n.pay("alice", "bob", 10)
	require.Zero(t, n.tx(again).Seq())
	n.waitStage(again, fastpay.StageFinalized)
	n.waitStage(id, fastpay.StageExpired) // it remains expired
	n.balances(map[string]uint64{"alice": 5, "bob": 15})
}

// Both nodes acknowledge and drop transactions, and anvil itself drops those after a nonce gap. Every payment is
// resubmitted until it is executed.
func TestNodesSwallowTransactions(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, nil)
		n.swallow(true)
		t1 := n.pay("alice", "bob", 5)
		n.until("both nodes have swallowed it", func() bool {
			for _, node := range n.nodes {
				if node.swallowed() == 0 {
					return false
				}
			}
			return true
		})
		n.requireCertifiedOnly(t1)
		n.swallow(false)
		t2 := n.pay("alice", "bob", 5) // the previous payment is not in the pool
		require.Equal(t, t1, n.tx(t2).Envelope().Prev)
		n.waitStage(t1, fastpay.StageFinalized)
		n.waitStage(t2, fastpay.StageFinalized)
		n.balances(map[string]uint64{"alice": 5, "bob": 15})
	})
}

// With anvil's default finality, the finalized block stays at genesis for a minute. Later deposits do not count, and
// the refusal of a payment names the block.
func TestChainWithoutFinality(t *testing.T) {
	t.Parallel()
	n := start(t, onAnvil(anvil.Options{Hardfork: "t4", OwnFinality: true}), func(cfg *testnet.Config) { cfg.Funded = true })
	n.setBalance(testnet.Asset, n.accounts["alice"], 15*testnet.Dollar)
	n.balances(map[string]uint64{"alice": 15})
	_, err := n.Peer("alice").Client.Pay(n.ctx, n.order("bob", 10))
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	require.ErrorContains(t, err, "at block 0")

	env := fastpay.Envelope{
		ChainID: n.Committee().ChainID(), CommitteeID: n.Committee().ID(), Asset: testnet.Asset, Sender: n.address("alice"),
		Recipient: n.address("bob"), Amount: n.order("bob", 10).Amount, ValidBefore: uint64(time.Now().Unix()) + life,
	}
	rules, err := n.File().Rules()
	require.NoError(t, err)
	env.MaxFee, env.Prev = rules.MaxFee(), env.Lane().Genesis()
	for _, text := range n.requireRefused(fastpay.InsufficientFunds, n.sign("alice", env)) {
		require.Contains(t, text, "at block 0")
	}
}

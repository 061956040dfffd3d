//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// The validator whose turn it is loses power. Only the next validator submits, and it does so immediately.
func TestNextMemberTakesOverSettlement(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 30, func(cfg *testnet.Config) {
			four(cfg)
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		payer := v.manualPayer(t, "alice")
		v.crash(t, v.home(t, payer, 0).Name)
		for _, p := range v.validators() {
			for p != v.home(t, payer, 0) && p.Node.Members(v.Committee().ID())[v.signer(v.home(t, payer, 0).Name)].Reached() {
				waitBlocks(t, ctx, bob, 1)
			}
		}

		id := payCents(t, ctx, alice, bob, 100)
		certified := time.Now()
		waitBoard(t, ctx, bob, "inclusion", func(b *fastpay.Board) bool { return b.Stage(id).Rank() >= fastpay.StageIncluded.Rank() })
		require.LessOrEqual(t, time.Since(certified), 5*time.Second+time.Second, "the validator that is down had a turn")
		require.Equal(t, 1.0, submissions(t, v.home(t, payer, 1)))
		require.Zero(t, submissions(t, v.home(t, payer, 2)))
		require.Zero(t, submissions(t, v.home(t, payer, 3)))
		v.requireSound(t)
	})
}

// settleChain passes $10 along a row of wallets on a chain that keeps no order, with blocks as fast as Tempo's. It returns
// the number of blocks between each payment and the first.
func settleChain(t *testing.T, ctx context.Context, payments int, edit func(*testnet.Config)) (blocks []uint64) {
	v := startReady(t, ctx, 32, func(cfg *testnet.Config) {
		cfg.Clients, cfg.Aggregators, cfg.BlockTime = testnet.SceneAccounts(payments), 0, 550*time.Millisecond
		cfg.EditFile = func(f *netfile.File) { f.Chain.FIFO = false }
		edit(cfg)
	})
	defer v.close(t)
	clients := v.Clients()
	waitBlocks(t, ctx, clients[0], 1)
	var ids []fastpay.ID
	for i := range payments {
		ids = append(ids, payCents(t, ctx, clients[i], clients[i+1], 1000))
	}
	last := clients[payments]
	for _, id := range ids {
		findStage(t, ctx, last, id, fastpay.StageFinalized)
		blocks = append(blocks, outcome(t, last, id)-outcome(t, last, ids[0]))
	}
	v.requireBalances(t, ctx, last, map[string]uint64{clients[0].Name: 5 * testnet.Dollar, last.Name: 15 * testnet.Dollar})
	return blocks
}

// On a chain that keeps no order, each payment is submitted as soon as its dependencies have executed, so no child executes
// before its parents (I8).
func TestOneLevelPerBlockWithoutOrder(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		require.Equal(t, []uint64{0, 1, 2}, settleChain(t, ctx, 3, func(*testnet.Config) {}))
	})
}

// The validators of a payment's dependents submit it too. Only the last levels, which have few dependents, can wait for
// the turn of a validator that does not submit.
func TestLevelsDoNotWaitForASilentValidator(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		blocks := settleChain(t, ctx, 12, func(cfg *testnet.Config) {
			four(cfg)
			editValidators(cfg, func(name string, c *validator.Config) {
				if name == "grace" {
					c.Chain = closedNode{c.Chain.(*tempo.Chain), new(atomic.Bool)}
				}
			})
		})
		require.Equal(t, []uint64{0, 1, 2, 3, 4, 5}, blocks[:6])
	})
}

// Two wallets pass their money back and forth, and each payment takes a block. Validators certify the next one only if
// enough blocks remain before the expiry, which all of them share.
func TestNoCertificateForMoreLevelsThanBlocksRemain(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 33, func(cfg *testnet.Config) {
			cfg.Validators, cfg.Clients, cfg.Aggregators, cfg.BlockTime = 1, cfg.Clients[:2], 0, time.Second
			cfg.EditFile = func(f *netfile.File) {
				f.Chain.FIFO, f.Limits.MinSettleSeconds, f.Limits.DefaultLifeSeconds = false, 7, 20
			}
		})
		defer v.close(t)
		from, to := v.Peer("alice"), v.Peer("bob")
		var certified []fastpay.ID
		for range 25 {
			id, err := from.Client.Pay(ctx, orderOf(to, 1_500))
			if err != nil {
				break // too little time remains
			}
			stage, err := to.Client.Wait(ctx, id, fastpay.StageCertified)
			require.NoError(t, err)
			if stage.BadEnd() {
				break
			}
			certified, from, to = append(certified, id), to, from
		}
		require.Greater(t, len(certified), 5)
		for _, id := range certified {
			waitStage(t, ctx, v.Peer("dave"), id, fastpay.StageFinalized)
		}
	})
}

// On a chain that keeps no order, one payer's payments are sent together, because nonces order a lane. A payment that
// spends their money from another lane waits.
func TestLaneSettlesTogetherWithoutOrder(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 34, func(cfg *testnet.Config) {
			cfg.Aggregators = 0
			cfg.EditFile = func(f *netfile.File) { f.Chain.FIFO = false }
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		waitBlocks(t, ctx, alice, 1)
		var ids []fastpay.ID
		for range 29 {
			ids = append(ids, payCents(t, ctx, alice, bob, 10))
		}
		ids = append(ids, payCents(t, ctx, alice, bob, 1000))
		child := payCents(t, ctx, bob, carol, 1300)
		findStage(t, ctx, carol, child, fastpay.StageFinalized)
		blocks := make(map[uint64]bool)
		for _, id := range ids {
			findStage(t, ctx, bob, id, fastpay.StageFinalized)
			blocks[outcome(t, bob, id)] = true
		}
		require.LessOrEqual(t, len(blocks), 3)
		require.Greater(t, outcome(t, carol, child), outcome(t, bob, ids[len(ids)-1]), "it was sent before its funds had arrived")
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 210 * testnet.Dollar / 100, "bob": 490 * testnet.Dollar / 100, "carol": 18 * testnet.Dollar})
		v.requireSound(t)
	})
}

// A payer exceeds the hourly limit of sponsored payments. The excess gets no votes and expires, so the payer keeps the
// money and no payee was promised anything.
func TestSponsoringIsLimitedPerPayer(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 33, func(cfg *testnet.Config) {
			cfg.Aggregators = 0
			cfg.EditFile = shortLives
			cfg.EditValidator = func(_ string, c *validator.Config) { c.Settlement.PerPayer = 2 }
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		ids := []fastpay.ID{payCents(t, ctx, alice, bob, 100), payCents(t, ctx, alice, bob, 100)}
		excess := payNow(t, ctx, alice, bob, 100)
		ids = append(ids, payCents(t, ctx, carol, bob, 100))
		for _, id := range ids {
			waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		}
		findStage(t, ctx, alice, excess, fastpay.StageExpired)
		synctest.Wait() // the settlers have seen it too
		for _, p := range v.validators() {
			require.NotZero(t, metric(t, p, "allegro_tx_rejected_total", prometheus.Labels{"code": string(fastpay.PayerLimit)}), p.Name)
			_, voted := certificate(p, excess, v.signer(p.Name))
			require.False(t, voted, p.Name)
			for _, id := range ids {
				_, held := p.Validator.Submission(id)
				require.False(t, held, "%s remembers its attempts for an executed payment", p.Name)
			}
		}
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 13 * testnet.Dollar, "bob": 8 * testnet.Dollar})
		v.requireSound(t)
	})
}

// A certified payment expires, and its payee cites it in a payment that its own balance covers. That payment is
// certified, because the expired parent adds no funds, and settles without the parent.
func TestDeadParentHoldsNothingBack(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var open atomic.Bool
		v := startReady(t, ctx, 36, func(cfg *testnet.Config) {
			cfg.Aggregators = 0
			cfg.EditFile = shortLives
			closeNodes(cfg, &open)
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		dead := payCents(t, ctx, alice, bob, 100)
		require.NoError(t, bob.Stop()) // or his wallet would settle it
		for _, p := range append(v.validators(), alice, carol) {
			findStage(t, ctx, p, dead, fastpay.StageExpired)
		}
		synctest.Wait() // the settlers have seen it too
		for _, p := range v.validators() {
			done, held := p.Validator.Submission(dead)
			require.True(t, held, "%s has forgotten why it did not settle a payment", p.Name)
			require.Error(t, done.Err, p.Name)
		}
		open.Store(true)

		hand, payer := v.stranger(t, ctx, "stranger", nil), v.manualPayer(t, "bob")
		env := payer.envelope(carol.Client.Address(), 4)
		env.Parents = []fastpay.ID{dead}
		tx := payer.sign(t, env)
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, tx)
		}
		waitStage(t, ctx, carol, tx.ID(), fastpay.StageFinalized)
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 15 * testnet.Dollar, "bob": 1 * testnet.Dollar, "carol": 9 * testnet.Dollar})
		v.requireSound(t)
	})
}

// call sends an account's own contract call to the pool. A sponsor pays for the gas, so that balances stay exact.
func (v *virtual) call(t *testing.T, ctx context.Context, payer *manualPayer, nonceKey uint256.Int, nonce uint64, contract common.Address, input []byte) common.Hash {
	t.Helper()
	fees := common.Address(v.File().Fees.FeeToken)
	tx := &tx76.Transaction{
		ChainID: v.Committee().ChainID(), MaxPriorityFeePerGas: payer.rules.MaxFee(), MaxFeePerGas: payer.rules.MaxFee(), Gas: 1_000_000,
		Calls:    []tx76.Call{{To: &contract, Input: input}},
		NonceKey: nonceKey, Nonce: nonce, Sponsored: true, FeeToken: &fees,
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), payer.key)
	require.NoError(t, err)
	require.NoError(t, tx.SignSponsor(payer.address, v.sponsors["dave"]))
	chain := v.Chain.Dial(tempo.Options{Now: time.Now})
	defer chain.Close()
	hash, err := chain.Send(ctx, tx.Encode())
	require.NoError(t, err)
	return hash
}

// foreign sends a payer's own transfer to the pool, outside the protocol, with a tip that orders it before payments.
func (v *virtual) foreign(t *testing.T, ctx context.Context, payer *manualPayer, nonceKey uint256.Int, nonce uint64, to common.Address, dollars uint64) common.Hash {
	t.Helper()
	return v.call(t, ctx, payer, nonceKey, nonce, testnet.Asset, tempo.EncodeTransfer(to, uint256.NewInt(dollars*testnet.Dollar)))
}

// After its payment was certified, a payer uses the slot with its own transaction. Every peer sees the payment as
// CONFLICTED, nothing that depends on it is certified, and the lane continues from the chain's state.
func TestForeignTransactionInTheLane(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 34, attacked)
		defer v.close(t)
		require.NoError(t, v.Peer("mallory").Stop())
		alice, bob, mallory := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		waitBlocks(t, ctx, bob, 1)

		// It waits in the pool, not yet in a block.
		lane := mallory.lane()
		hash := v.foreign(t, ctx, mallory, lane.NonceKey(v.Committee()), 0, alice.Client.Address(), 1)
		tx := mallory.sign(t, mallory.envelope(bob.Client.Address(), 15))
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, tx)
		}
		requireStage(t, ctx, bob, tx.ID(), fastpay.StageCertified)
		for _, p := range v.Peers {
			if p.Name != "mallory" {
				findStage(t, ctx, p, tx.ID(), fastpay.StageConflicted)
			}
		}
		waitBlocks(t, ctx, bob, 2) // the block is final
		hand.refused(t, ctx, "dave", fastpay.Equivocation, mallory.sign(t, mallory.after(tx, bob.Client.Address(), 1)))
		_, err := bob.Client.Pay(ctx, orderOf(alice, 600))
		require.ErrorIs(t, err, fastpay.InsufficientFunds, "bob was not paid")

		env := mallory.after(tx, bob.Client.Address(), 15)
		env.Prev = lane.Foreign(0, hash)
		onward := mallory.sign(t, env)
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, onward)
		}
		waitStage(t, ctx, bob, onward.ID(), fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 16 * testnet.Dollar, "bob": 20 * testnet.Dollar, "mallory": 4 * testnet.Dollar})
		v.requireSound(t, mallory.address) // it signed two payments for slot 1
	})
}

// After its payment was certified and the payee has spent it, a payer moves its money away with its own transaction.
// Both payments revert: the first is CONFLICTED, and the dependent one is FAILED. Nothing that depends on them is
// certified, the payee keeps its own balance, and an honest third payer continues.
func TestForeignOutflowVoidsDependentPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 35, attacked)
		defer v.close(t)
		require.NoError(t, v.Peer("mallory").Stop())
		alice, bob, mallory := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		waitBlocks(t, ctx, bob, 1)

		outflow := v.foreign(t, ctx, mallory, *uint256.NewInt(77), 0, common.HexToAddress("0xacc"), 10)
		tx := mallory.sign(t, mallory.envelope(bob.Client.Address(), 15))
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, tx)
		}
		requireStage(t, ctx, bob, tx.ID(), fastpay.StageCertified)
		spent := payCents(t, ctx, bob, alice, 2000)
		for _, p := range v.Peers {
			if p.Name != "mallory" {
				findStage(t, ctx, p, tx.ID(), fastpay.StageConflicted)
				waitStage(t, ctx, p, spent, fastpay.StageFailed)
				p.Replica.Read(func(b *fastpay.Board) {
					first, _ := b.StageEvidence(tx.ID())
					require.Equal(t, fastpay.CauseOutflow, first.Cause)
					require.Equal(t, outflow, first.Outflow)
					second, _ := b.StageEvidence(spent)
					require.Equal(t, fastpay.CauseBeforeParent, second.Cause)
					require.Equal(t, tx.ID(), second.Parent)
				})
			}
		}
		waitBlocks(t, ctx, bob, 2) // the block is final
		_, err := alice.Client.Pay(ctx, orderOf(bob, 1600))
		require.ErrorIs(t, err, fastpay.InsufficientFunds, "alice was not paid")
		hand.refused(t, ctx, "dave", fastpay.Equivocation, mallory.sign(t, mallory.after(tx, bob.Client.Address(), 1)))

		ids := []fastpay.ID{payCents(t, ctx, alice, bob, 500), payCents(t, ctx, bob, alice, 1000)}
		for _, id := range ids {
			waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		}
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 20 * testnet.Dollar, "bob": 0, "mallory": 10 * testnet.Dollar})
		v.requireSound(t)
	})
}

package testnet_test

import (
	"context"
	"testing"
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

// inSubBlocks configures sub-block lanes, whose home validators may differ.
func inSubBlocks(cfg *testnet.Config) { cfg.Lane = netfile.SubBlockLane }

// atOneHome configures sub-block lanes that all have the same home validator.
func atOneHome(cfg *testnet.Config) { cfg.Lane, cfg.OneHome = netfile.SubBlockLane, true }

// The scene runs on a chain before T4. Both payments have the same home validator, whose next sub-block includes them
// in order.
func TestSceneInSubBlocks(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, ctx context.Context, seed uint64) {
		v := startReady(t, ctx, seed, atOneHome)
		defer v.close(t)
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Empty(t, res.Reason)
		require.Equal(t, testnet.Pass, res.Verdict)
		home := v.home(t, v.manualPayer(t, "alice"), 0)
		for _, b := range res.Balances {
			require.Equal(t, b.Want.Dec(), b.Have.Dec(), b.Name)
		}
		for _, hop := range res.Hops {
			require.Equal(t, home, v.home(t, v.manualPayer(t, hop.From), 0))
			require.Equal(t, res.Edge, hop.HeightAtQC, hop.Name)
			require.Equal(t, res.Edge+1, hop.Included, hop.Name)
		}
		for _, p := range v.validators() {
			require.Equal(t, p == home, submissions(t, p) > 0, p.Name)
		}
		v.requireSound(t)
	})
}

// Validators with sub-block lanes refuse to run on a chain at T4.
func TestSubBlockLanesEndWithT4(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startVirtual(t, 62, func(cfg *testnet.Config) {
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
			cfg.EditFile = func(f *netfile.File) {
				f.Chain.Lane = netfile.SubBlockLane
				f.Committees[0].GasLimit, f.Committees[0].TipPerGas = 0, netfile.Amount{}
				for i := range f.Committees[0].Members {
					f.Committees[0].Members[i].NodeKey = netfile.Key{byte(i + 1)}
				}
			}
		})
		defer v.close(t)
		v.wantErr = validator.ErrNoSubBlocks
		for _, p := range v.validators() {
			select {
			case <-p.Done():
			case <-ctx.Done():
				require.Fail(t, "a validator runs on a chain without the network's lanes", p.Name)
			}
			err := p.Stop()
			require.ErrorIs(t, err, validator.ErrNoSubBlocks)
			require.ErrorContains(t, err, "the node is at T12")
		}
	})
}

// A third party fills the home validator's sub-block before a payment and its child arrive. The node discards the
// excess, and the validator resubmits both payments in order.
func TestThrownAwayAndSubmittedAgain(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 63, func(cfg *testnet.Config) {
			atOneHome(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		waitBlocks(t, ctx, carol, 1)
		edge := v.Chain.Height()
		// Half of a tenth of 500 million gas, a million each.
		for nonce := range uint64(25) {
			v.fill(t, ctx, v.manualPayer(t, "carol"), nonce)
		}
		t1 := payCents(t, ctx, alice, bob, 1000)
		requireStage(t, ctx, bob, t1, fastpay.StageCertified)
		t2 := payCents(t, ctx, bob, carol, 1000)
		require.Equal(t, edge, v.Chain.Height(), "a block came first")
		for _, id := range []fastpay.ID{t1, t2} {
			findStage(t, ctx, carol, id, fastpay.StageFinalized)
			require.Greater(t, outcome(t, carol, id), edge+1, "it was not thrown away")
		}
		require.Equal(t, 4.0, v.taken(t, "alice"), "each is taken twice")
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 5 * testnet.Dollar, "bob": 5 * testnet.Dollar, "carol": 15 * testnet.Dollar})
		v.requireSound(t)
	})
}

// fill sends a useless transaction with a payment's gas limit to the sub-block of a payer's home validator. It does not
// use the payer's lane.
func (v *virtual) fill(t *testing.T, ctx context.Context, payer *manualPayer, nonce uint64) {
	t.Helper()
	lane := payer.lane()
	nonceKey := lane.NonceKey(v.Committee())
	key := nonceKey.Bytes32()
	clear(key[16:])
	asset, fees := testnet.Asset, common.Address(v.File().Fees.FeeToken)
	tx := &tx76.Transaction{
		ChainID: v.Committee().ChainID(), MaxFeePerGas: payer.rules.MaxFee(), Gas: 1_000_000,
		Calls:    []tx76.Call{{To: &asset, Input: tempo.EncodeTransfer(common.HexToAddress("0xacc"), new(uint256.Int))}},
		NonceKey: *new(uint256.Int).SetBytes32(key[:]), Nonce: nonce, Sponsored: true, FeeToken: &fees,
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), payer.key)
	require.NoError(t, err)
	require.NoError(t, tx.SignSponsor(payer.address, v.sponsors["dave"]))
	chain, err := v.Chain.DialValidator(v.Committee().Member(lane.Home(v.Committee(), 0)).NodeKey, tempo.Options{Now: time.Now})
	require.NoError(t, err)
	defer chain.Close()
	_, err = chain.Send(ctx, tx.Encode())
	require.NoError(t, err)
}

// taken returns the number of submissions that the node of a payer's home validator accepted as new.
func (v *virtual) taken(t *testing.T, payer string) float64 {
	t.Helper()
	return metric(t, v.home(t, v.manualPayer(t, payer), 0), "allegro_settle_submissions_total", prometheus.Labels{"result": "ok"})
}

// A lane has more payments than its home validator knows to fit into its sub-block. The validator sends a few more with
// each block, and the node discards none.
func TestHomeFillsItsSubBlockSlowly(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 64, func(cfg *testnet.Config) {
			inSubBlocks(cfg)
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitBlocks(t, ctx, bob, 1)
		var ids []fastpay.ID
		for range 9 {
			ids = append(ids, payCents(t, ctx, alice, bob, 100))
		}
		perBlock := make(map[uint64]int)
		var blocks []uint64
		for _, id := range ids {
			waitStage(t, ctx, bob, id, fastpay.StageFinalized)
			blocks = append(blocks, outcome(t, bob, id))
			perBlock[blocks[len(blocks)-1]]++
		}
		require.IsNonDecreasing(t, blocks)
		first := blocks[0]
		require.Equal(t, map[uint64]int{first: 2, first + 1: 3, first + 2: 4}, perBlock)
		require.Equal(t, 9.0, v.taken(t, "alice"), "something was thrown away, or submitted twice")
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 6 * testnet.Dollar, "bob": 14 * testnet.Dollar})
	})
}

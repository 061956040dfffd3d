//go:build e2e

package onchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
)

// waitLatest waits until every validator has the chain's latest block.
func (s *vaultNetwork) waitLatest() {
	s.t.Helper()
	height, err := s.eth.BlockNumber(s.ctx)
	require.NoError(s.t, err)
	for _, p := range s.validators() {
		s.wait(p, "the newest block", func(b *fastpay.Board) bool { return b.Latest().Number >= height })
	}
}

// An accomplice of Alice fills every block, with three times the tip of the validators' first batch. The validators
// outbid him.
func TestVaultListOutbidsFullBlocks(t *testing.T) {
	t.Parallel()
	const blockGas = 5_000_000
	s := inVaultOn(t, onAnvil(anvil.Options{Hardfork: "t4", OwnFees: true}), func(cfg *testnet.Config) { cfg.Validators = 1 })
	burner := common.HexToAddress("0xb0b0b0")
	s.do("anvil_setCode", burner, "0xfe") // an invalid instruction uses all gas
	s.halt()
	s.do("evm_setBlockGasLimit", hexutil.Uint64(blockGas))
	s.waitLatest()
	s.pay("alice", "bob", 10)

	blocks := uint64(0)
	for paid := false; !paid; blocks++ {
		s.waitSubmissions(float64(1 + blocks/2)) // each attempt takes two blocks
		filler := &tx76.Transaction{
			ChainID: s.Committee().ChainID(), Gas: blockGas - 100_000, Calls: []tx76.Call{{To: &burner}}, FeeToken: &testnet.FeeToken,
			NonceKey: *uint256.NewInt(500 + blocks), MaxPriorityFeePerGas: *uint256.NewInt(3_000_000_000),
		}
		filler.MaxFeePerGas.Add((*uint256.Int)(&s.File().Fees.MaxFeePerGas[0]), &filler.MaxPriorityFeePerGas)
		var err error
		filler.Signature, err = tx76.SignSecp256k1(filler.SignHash(), s.payer)
		require.NoError(t, err)
		_, err = s.chain.Send(s.ctx, filler.Encode())
		require.NoError(t, err)
		s.do("evm_mine")
		s.waitLatest()
		held, _, err := s.Peer("bob").Balance(s.ctx, s.address("bob"))
		require.NoError(t, err)
		paid = held.Uint64() == 15*testnet.Dollar
	}
	require.Greater(t, blocks, uint64(1), "the first list was left out")
}

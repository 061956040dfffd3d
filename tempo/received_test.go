package tempo_test

import (
	"fmt"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

func TestReceived(t *testing.T) {
	s := newScene(t, nil)
	bob, one := s.bob.address, dollars(1)
	tx := &tx76.Transaction{ChainID: 31337, Gas: 5_000_000, MaxFeePerGas: *uint256.NewInt(40_000_000_000), Sponsored: true}
	for _, input := range [][]byte{
		tempo.EncodeTransfer(bob, one), tempo.EncodeTransferWithMemo(bob, one, common.Hash{7}), tempo.EncodeTransfer(bob, one),
		tempo.EncodeTransfer(bob, dollars(0)), tempo.EncodeTransfer(s.carol.address, one),
	} {
		tx.Calls = append(tx.Calls, tx76.Call{To: &tempo.PathUSD, Input: input})
	}
	s.send(s.signed(tx, s.alice))
	blocks := []tempo.Header{{}, s.mine()}
	s.send(s.payment(s.alice, s.bob, 2, 0, common.Hash{8}))
	s.send(s.payment(s.bob, s.bob, 3, 0, common.Hash{9}))
	blocks = append(blocks, s.mine())

	read := func(f tempo.ReceivedFilter) (all []string) {
		f.Payees, f.Last = append(f.Payees, bob), 2
		found, err := s.client.Received(t.Context(), f)
		require.NoError(t, err)
		for _, r := range found {
			require.Equal(t, blocks[r.Block.Number], r.Block)
			all = append(all, fmt.Sprintf("%s memo %d key %s", r.Amount.Dec(), r.Memo[0], r.NonceKey.Hex()))
		}
		return all
	}
	want := []string{"1000000 memo 0 key 0x0", "1000000 memo 7 key 0x0", "1000000 memo 0 key 0x0", "2000000 memo 8 key 0x41"}
	for _, others := range []int{0, 1_500, 5_000} {
		var f tempo.ReceivedFilter
		for i := range others {
			f.Payees = append(f.Payees, common.Address{1, byte(i), byte(i >> 8)})
		}
		require.Equal(t, want, read(f), "%d other payees", others)
	}
	require.Equal(t, want[1:2], read(tempo.ReceivedFilter{Memos: []common.Hash{{7}}}))
	require.Equal(t, want[3:], read(tempo.ReceivedFilter{First: 2}))
	require.Empty(t, read(tempo.ReceivedFilter{Tokens: []common.Address{tempo.BetaUSD}}))
	_, err := s.client.Received(t.Context(), tempo.ReceivedFilter{Payees: []common.Address{bob}, Last: 3})
	require.ErrorIs(t, err, tempo.ErrUnavailable)
}

func TestKeepsLogsLooksPastEmptyBlocks(t *testing.T) {
	s := newScene(t, func(cfg *devchain.Config) { cfg.KeepReceipts = 2 })
	for range 20 {
		s.mine()
	}
	s.send(s.payment(s.alice, s.bob, 1, 0, common.Hash{1}))
	for _, want := range []bool{true, true, false} {
		keeps, err := s.client.KeepsLogs(t.Context(), 1, s.mine().Number)
		require.NoError(t, err)
		require.Equal(t, want, keeps)
	}
}

package noteindex

import (
	"crypto/ed25519"
	"fmt"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestIndexFollowsTheBoard(t *testing.T) {
	const room = 4
	asset, one := common.HexToAddress("0x20c0000000000000000000000000000000000001"), *uint256.NewInt(1)
	member := fastpay.Member{Key: [32]byte(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))[32:]), Weight: 1}
	committee, err := fastpay.NewCommittee(1, 1, 0, 100_000, fastpay.PaymentLane, []fastpay.Member{member})
	require.NoError(t, err)
	rules, err := fastpay.NewRules(fastpay.Config{
		Committees: []*fastpay.Committee{committee}, Assets: []fastpay.Asset{{Address: asset, MinAmount: one}},
		MaxFees: []uint256.Int{one}, MinSettle: 60, DefaultLife: 600, MaxLife: 3_600,
	})
	require.NoError(t, err)
	limits := fastpay.DefaultBoardLimits()
	limits.Open = room
	board := fastpay.NewBoard(rules, limits)

	var (
		index Index
		txs   []*fastpay.Tx
	)
	note := func(i int) common.Hash { return fastpay.NoteHash(fmt.Sprint("INV-", i/2)) } // two payments share each
	for i := range 10 * room {
		payer := crypto.ToECDSAUnsafe(common.Hash{31: byte(1 + i)}.Bytes())
		env := fastpay.Envelope{
			ChainID: 1, CommitteeID: committee.ID(), Asset: asset, Sender: crypto.PubkeyToAddress(payer.PublicKey), Recipient: common.Address{1},
			Amount: one, MaxFee: one, ValidBefore: 2_000, Note: note(i),
		}
		env.Prev = env.Lane().Genesis()
		tx, err := rules.SignTx(env, payer)
		require.NoError(t, err)
		require.NoError(t, board.AddTx(tx))
		txs = append(txs, tx)
		require.Equal(t, txs[i-i%2:], index.Find(board, note(i)))

		board.MarkQueued(tx.ID())
		require.Equal(t, txs[i-i%2:], index.Find(board, note(i)), "a change does not list a payment twice")
		if i > room {
			require.Empty(t, index.Find(board, note(i-room-1)), "those were evicted")
		}
		require.LessOrEqual(t, len(index.listed), 3*room)
	}
}

package planner

import (
	"bytes"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

func TestFullLaneNamesTheRefusalsOfItsOldestPayment(t *testing.T) {
	w := newWorld(t)
	turn := w.pinAndTake(t, 1, 1_000)
	defer turn.Release()
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{1}, 32))
	require.NoError(t, err)
	var ids []fastpay.ID
	pay := func() error {
		env, err := turn.Next(t.Context(), crypto.PubkeyToAddress(key.PublicKey), Order{To: bob, Asset: asset, Amount: *uint256.NewInt(1)})
		require.NoError(t, err)
		tx, err := w.cfg.Rules.SignTx(env, key)
		require.NoError(t, err)
		promise, err := turn.Decide(t.Context(), tx)
		if err != nil {
			return err
		}
		ids = append(ids, tx.ID())
		return turn.Record(promise)
	}
	for range fastpay.MaxDepth {
		require.NoError(t, pay())
	}
	require.EqualError(t, pay(), "NONCE_SEQ_TOO_HIGH: 32 payments of the lane are waiting for a quorum, which is the limit")

	require.NoError(t, w.cfg.Replica.Update(func(b *fastpay.Board) {
		for signer, code := range []fastpay.Code{fastpay.SponsorUnfunded, fastpay.PayerLimit, fastpay.PayerLimit} {
			b.NoteReject(ids[0], signer, fastpay.Reject{Code: code, Text: "untrusted text", Retryable: true})
			b.NoteReject(ids[1], signer, fastpay.Reject{Code: fastpay.NonceSeqTooHigh, Retryable: true})
		}
	}))
	err = pay()
	require.ErrorContains(t, err, "which is the limit; validators refuse the oldest, "+ids[0].Hex()+", with PAYER_LIMIT and SPONSOR_UNFUNDED")
	require.NotContains(t, err.Error(), "untrusted text")
	require.Equal(t, fastpay.NonceSeqTooHigh, fastpay.Classify(err).Code)
}

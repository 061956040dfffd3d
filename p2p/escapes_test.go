package p2p_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/passkeytest"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// passkeyTx returns the first payment of a passkey, with a note that distinguishes it from others for its slot.
func passkeyTx(s *simulation, client passkeytest.ClientData, note byte) *fastpay.Tx {
	w, key := s.world, passkeytest.New(s, "phone")
	env := w.TxTo(0, w.Account(2)).Envelope()
	env.Sender, env.Note = key.Address, common.Hash{note}
	env.Prev = env.Lane().Genesis()
	tx, err := w.Rules.NewTx(env, key.Sign(env.Transaction(w.Now).SignHash(), client))
	require.NoError(s, err)
	return tx
}

// Earlier releases reject a message with escape sequences in a signature, and penalize the neighbour that sent it.
func TestEscapedSignaturesAreNotPublished(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all, w := s.startAll(), s.world
		escaped, plain := passkeyTx(s, passkeytest.Android, 1), passkeyTx(s, passkeytest.Desktop, 2)
		child := fastpay.Payment{Tx: w.Tx(w.Now, 2, 0), Parents: []*fastpay.QC{w.QC(w.Now, escaped), w.QC(w.Now, plain)}}
		evidence, err := fastpay.NewPayerEvidence(escaped, plain)
		require.NoError(s, err)

		require.NoError(s, all[0].PublishEvidence(s.Context(), evidence))
		require.NoError(s, all[0].PublishPayments(s.Context(), w.Now.ID(), []fastpay.Payment{{Tx: escaped}}))
		require.NoError(s, all[0].PublishPayments(s.Context(), w.Now.ID(), []fastpay.Payment{{Tx: plain}, {Tx: escaped}, child}))
		time.Sleep(3 * time.Second)

		got := all[1].rec.Payments()
		require.Len(s, got, 2)
		require.Equal(s, []fastpay.ID{plain.ID(), child.Tx.ID()}, []fastpay.ID{got[0].Tx.ID(), got[1].Tx.ID()})
		require.Len(s, got[1].Parents, 1)
		require.Equal(s, plain.ID(), got[1].Parents[0].Tx().ID())
		require.Len(s, child.Parents, 2, "the caller's payment must not change")
		require.EqualValues(s, 1, all[1].count("allegro_gossip_messages_total"), "only one message may be sent")
	})
}

// A peer that forwarded such a message would take the penalty for its publisher.
func TestEscapedSignaturesAreNotForwarded(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all, w := s.startAll(), s.world
		escaped := passkeyTx(s, passkeytest.Android, 1)
		evidence, err := fastpay.NewPayerEvidence(escaped, passkeyTx(s, passkeytest.Desktop, 2))
		require.NoError(s, err)
		for _, payments := range [][]fastpay.Payment{
			{{Tx: w.Tx(w.Now, 1, 0)}, {Tx: escaped}},
			{{Tx: w.Tx(w.Now, 2, 0), Parents: []*fastpay.QC{w.QC(w.Now, escaped)}}},
		} {
			require.NoError(s, all[0].PublishRaw(s.Context(), w.Now.ID(), "tx", gossip.EncodePayload[string](fastpay.EncodePayments(payments), 0)))
		}
		require.NoError(s, all[0].PublishRaw(s.Context(), w.Now.ID(), "evidence", gossip.EncodePayload[string](evidence.Encode(), 0)))
		time.Sleep(3 * time.Second)
		require.EqualValues(s, 3, all[1].count("allegro_gossip_rejected_total", "code", string(fastpay.NotPaymentTx)))
		require.EqualValues(s, 3, all[1].count("allegro_gossip_messages_total", "result", "ignored"))
	})
}

func TestWalletReceivesEscapedSignature(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, w := s.startAll()[0], s.world
		payee := s.startWallet("payee", w.Account(2))
		s.ready(payee)
		tx := passkeyTx(s, passkeytest.Android, 1)
		v.Tell(w.BatchOf(0, tx), []*fastpay.Tx{tx})
		s.await(payee, func() bool { return len(payee.wallet.Told().Payments) == 1 })
	})
}

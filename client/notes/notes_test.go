package notes

import (
	"crypto/ecdsa"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

func TestNoteIsRead(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.keeper()
		payee, payer := w.wallet(bob, k), w.wallet(alice, k)
		for _, text := range []string{"Rent for May", "ends with zeros\x00\x00", strings.Repeat("ä", p2p.MaxNoteText/2)} {
			tx := payer.pay(text, Sent)
			require.Equal(w, text, payee.receive(tx))
			require.False(w, must(payee.Expect(tx)))
			kept := must(k(w.Context(), &p2p.NotesRequest{WantNotes: []fastpay.ID{tx.ID()}})).Notes[0]
			require.NotContains(w, string(kept.Sealed[:]), text)
			require.NotContains(w, string(kept.Sealed[:]), string(make([]byte, 16)), "the padding is encrypted too")
			_, err := unseal(chainID, mallory, &kept, fastpay.NoteHash(text))
			require.Error(w, err)
		}
		require.EqualValues(w, 2+1+3, payer.requests.Load(), "two for its own key, one for the payee's, one for each note")
		require.EqualValues(w, 2+3, payee.requests.Load())
		payer.pay(strings.Repeat("a", p2p.MaxNoteText+1), Unfit)
		payer.pay("\xff", Unfit)
	})
}

func TestNoteOutlivesRestartsOfBothWallets(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.keeper()
		payee, payer := w.wallet(bob, k), w.wallet(alice)
		tx := payer.pay("late", Pending)
		require.Empty(w, payee.receive(tx))
		payee.stop()
		require.Equal(w, Sent, must(payer.restart(k).restart().Delivery(w.Context(), tx.ID())))
		require.Equal(w, "late", must(payee.restart(k).restart().Text(tx.ID())))
	})
}

func TestOlderAndDeadPeersDoNotDelayNotes(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b := w.keeper(), w.keeper()
		w.wallet(alice, unsupported, dead, a, b).pay("early", NoKey)
		peers := []fullPeer{unsupported, unsupported, unsupported, dead, a}
		payee := w.wallet(bob, peers...)
		require.Equal(w, "hello", payee.receive(w.wallet(alice, peers...).pay("hello", Sent)))

		payer := w.wallet(alice, unsupported, unsupported)
		payer.pay("among older peers", NoKey)
		require.EqualValues(w, 2, payer.requests.Load(), "each is asked once")
		require.Equal(w, 1, payer.drops("no_key"))
	})
}

func TestWalletsGiveUp(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.keeper()
		payee, payer := w.wallet(bob, k), w.wallet(mallory, k)
		tx := payer.pay("no vote", Pending)
		require.True(w, must(payee.Expect(tx)))
		require.Equal(w, Failed, must(payer.Delivery(w.Context(), tx.ID())))
		require.False(w, must(payee.Expect(tx)))
		require.Less(w, payee.requests.Load(), int64(25))

		stale := expected{Payee: address(bob), Since: uint64(time.Now().Add(-expectedLife).Unix())}
		require.NoError(w, save(payee.store, storekey.ClientNoteExpected, tx.ID(), &stale))
		payee = payee.restart(k)
		require.Empty(w, payee.receive(tx))
		require.Equal(w, 1, payee.drops("never_came"))
		require.EqualValues(w, 1, payee.requests.Load(), "it only offers its key")
	})
}

func TestForgedKeyIsRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		theirs := must(signKey(chainID, mallory))
		renamed, swapped := theirs, must(signKey(chainID, bob))
		renamed.Account, swapped.Key = address(bob), theirs.Key
		w.wallet(alice, always(p2p.NotesResponse{Keys: []p2p.NoteKey{theirs}})).pay("secret", NoKey)
		for _, forged := range [][]p2p.NoteKey{{renamed}, {swapped}, {must(signKey(chainID+1, bob))}} {
			k, liar := w.keeper(), always(p2p.NotesResponse{Keys: forged})
			_, err := k(w.Context(), &p2p.NotesRequest{Keys: forged})
			require.ErrorContains(w, err, "invalid signature")
			payer := w.wallet(alice, liar, k)
			payer.pay("secret", NoKey)
			require.Equal(w, 1, payer.drops("bad_key"))
			payee := w.wallet(bob, k)
			require.Equal(w, "again", payee.receive(payer.pay("again", Sent)))
		}
	})
}

// sealedFor seals an arbitrary text for Bob.
func sealedFor(signer *ecdsa.PrivateKey, id fastpay.ID, text string) []p2p.SealedNote {
	return []p2p.SealedNote{*must(seal(chainID, signer, new(must(signKey(chainID, bob))), id, text))}
}

func TestKeeperTakesOnlyThePayersNote(t *testing.T) {
	inWorld(t, func(w *world) {
		k, id := w.keeper(), w.payment(alice, "text").ID()
		leave := func(notes []p2p.SealedNote) (p2p.NotesResponse, error) {
			return k(w.Context(), &p2p.NotesRequest{Notes: notes, WantNotes: []fastpay.ID{notes[0].ID}})
		}
		_, err := leave(sealedFor(mallory, id, "text"))
		require.ErrorContains(w, err, "invalid signature")
		require.Zero(w, must(leave(sealedFor(alice, fastpay.ID{1}, "text"))), "no payment")
		require.Zero(w, must(leave(sealedFor(alice, w.payment(alice, "").ID(), "text"))), "no hash")
		require.Zero(w, must(leave(sealedFor(mallory, w.payment(mallory, "text").ID(), "text"))), "no vote")
		own := sealedFor(alice, id, "text")
		require.Equal(w, p2p.NotesResponse{Kept: []fastpay.ID{id}, Notes: own}, must(leave(own)))
		require.Equal(w, own, must(leave(sealedFor(mallory, id, "other"))).Notes)
	})
}

func TestWrongNoteIsNotRead(t *testing.T) {
	inWorld(t, func(w *world) {
		tx := w.payment(alice, "text")
		moved := sealedFor(alice, fastpay.ID{1}, "text")
		moved[0].ID = tx.ID()
		for _, wrong := range [][]p2p.SealedNote{sealedFor(alice, tx.ID(), "other"), sealedFor(alice, tx.ID(), strings.Repeat("long", 999)), moved, {{ID: tx.ID()}}} {
			k := w.keeper()
			payee := w.wallet(bob, always(p2p.NotesResponse{Notes: wrong}), k)
			require.Empty(w, payee.receive(tx))
			require.Equal(w, 1, payee.drops("bad_note"))
			require.Equal(w, "text", payee.receive(w.wallet(alice, k).pay("text", Sent)))
		}
	})
}

func TestKeysOfManyAccountsAreMadeOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		k, keys := w.keeper(), []*ecdsa.PrivateKey{bob}
		for i := range 2 * p2p.MaxNoteItems {
			keys = append(keys, account(fmt.Sprint(i)))
		}
		payee := w.start(w.store(), keys, []fullPeer{k})
		require.EqualValues(w, len(keys), payee.keysGiven.Load())
		payee = payee.restart(k)
		require.Zero(w, payee.keysGiven.Load())
		require.EqualValues(w, 3, payee.requests.Load())
		require.Equal(w, "hello", payee.receive(w.wallet(alice, k).pay("hello", Sent)))
	})
}

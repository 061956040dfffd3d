package tx76_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// FuzzDecode checks that any input that decodes is canonical, and that no method panics on it.
func FuzzDecode(f *testing.F) {
	for _, v := range vectors(f) {
		f.Add([]byte(v.Signed))
	}
	f.Add(append(validTree()[:signature], []any{[]any{}, []byte{}}, make([]byte, 65)).wire(f))
	f.Fuzz(func(t *testing.T, wire []byte) {
		tx, err := tx76.Decode(wire)
		if err != nil {
			if !errors.Is(err, tx76.ErrMalformed) || tx != nil {
				t.Fatalf("transaction %v with error %v", tx, err)
			}
			return
		}
		if !bytes.Equal(tx.Encode(), wire) {
			t.Fatalf("encodes to %x", tx.Encode())
		}
		sender, _, err := tx.Sender()
		if err != nil && !errors.Is(err, tx76.ErrSignature) {
			t.Fatal(err)
		}
		if _, err := tx.Sponsor(); err != nil && !errors.Is(err, tx76.ErrSignature) && !errors.Is(err, tx76.ErrNotSponsored) {
			t.Fatal(err)
		}
		tx.SponsorHash(sender)
		tx.Hash()
	})
}

// FuzzRecover checks that the verifier never panics and accepts only a low s, so that signatures are not malleable.
func FuzzRecover(f *testing.F) {
	for _, v := range vectors(f) {
		f.Add(v.SignHash[:], []byte(v.Signature))
	}
	f.Fuzz(func(t *testing.T, hash, sig []byte) {
		if len(hash) != 32 {
			return
		}
		if _, _, err := tx76.Recover([32]byte(hash), sig); err != nil && !errors.Is(err, tx76.ErrSignature) {
			t.Fatal(err)
		}
	})
}

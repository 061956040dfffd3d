package notes

import (
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/hpke"
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

var kem, kdf, aead = hpke.DHKEM(ecdh.X25519()), hpke.HKDFSHA256(), hpke.ChaCha20Poly1305()

// Fits reports whether a text can be sent: it is UTF-8 of at most [p2p.MaxNoteText] bytes.
func Fits(text string) bool { return len(text) <= p2p.MaxNoteText && utf8.ValidString(text) }

// secretOf derives an account's note key from its account key, so that it needs no separate backup.
func secretOf(chainID uint64, account *ecdsa.PrivateKey) (hpke.PrivateKey, error) {
	seed := fastpay.H("allegro/v1/notesecret", binary.BigEndian.AppendUint64(nil, chainID), crypto.FromECDSA(account))
	return kem.DeriveKeyPair(seed[:])
}

// signKey returns an account's signed public note key.
func signKey(chainID uint64, account *ecdsa.PrivateKey) (p2p.NoteKey, error) {
	secret, err := secretOf(chainID, account)
	if err != nil {
		return p2p.NoteKey{}, err
	}
	key := p2p.NoteKey{Account: crypto.PubkeyToAddress(account.PublicKey), Key: [32]byte(secret.PublicKey().Bytes())}
	signature, err := tx76.SignSecp256k1(key.Digest(chainID), account)
	copy(key.Signature[:], signature)
	return key, err
}

// info binds a sealed text to its payment.
func info(id fastpay.ID) []byte { return fastpay.H("allegro/v1/noteseal", id[:]).Bytes() }

// seal verifies the payee's key, encrypts a text for it, and signs the result. The text must satisfy [Fits].
func seal(chainID uint64, payer *ecdsa.PrivateKey, key *p2p.NoteKey, id fastpay.ID, text string) (*p2p.SealedNote, error) {
	if !key.Verify(chainID) {
		return nil, fmt.Errorf("%s has not signed the note key", key.Account)
	}
	public, err := kem.NewPublicKey(key.Key[:])
	if err != nil {
		return nil, err
	}
	var padded [2 + p2p.MaxNoteText]byte
	binary.BigEndian.PutUint16(padded[:], uint16(len(text)))
	copy(padded[2:], text)
	sealed, err := hpke.Seal(public, kdf, aead, info(id), padded[:])
	if err != nil {
		return nil, err
	}
	note := &p2p.SealedNote{ID: id}
	copy(note.Sealed[:], sealed)
	signature, err := tx76.SignSecp256k1(note.Digest(), payer)
	copy(note.Signature[:], signature)
	return note, err
}

// unseal decrypts a note and checks its text against the hash in the signed payment.
func unseal(chainID uint64, payee *ecdsa.PrivateKey, note *p2p.SealedNote, hash common.Hash) (string, error) {
	secret, err := secretOf(chainID, payee)
	if err != nil {
		return "", err
	}
	padded, err := hpke.Open(secret, kdf, aead, info(note.ID), note.Sealed[:])
	if err != nil {
		return "", err
	}
	text := string(padded[2:][:min(binary.BigEndian.Uint16(padded), p2p.MaxNoteText)])
	if !Fits(text) || fastpay.NoteHash(text) != hash {
		return "", errors.New("the note's text does not match the hash in the payment")
	}
	return text, nil
}

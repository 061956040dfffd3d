package home

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"fmt"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/google/uuid"
)

// keyFile is a keystore v3 file as go-ethereum writes it. That library runs scrypt for every file, and cannot reuse a
// derived key.
type keyFile struct {
	Address string `json:"address"`
	Crypto  struct {
		Cipher       string   `json:"cipher"`
		CipherText   hexBytes `json:"ciphertext"`
		CipherParams struct {
			IV hexBytes `json:"iv"`
		} `json:"cipherparams"`
		KDF       string `json:"kdf"`
		KDFParams struct {
			DKLen int      `json:"dklen"`
			N     int      `json:"n"`
			P     int      `json:"p"`
			R     int      `json:"r"`
			Salt  hexBytes `json:"salt"`
		} `json:"kdfparams"`
		MAC hexBytes `json:"mac"`
	} `json:"crypto"`
	ID      uuid.UUID `json:"id"`
	Version int       `json:"version"`
}

// The fixed parameters of a keyFile.
const (
	keyFileVersion = 3
	keyFileCipher  = "aes-128-ctr"
	keyFileKDF     = "scrypt"
	scryptR        = 8
	derivedLength  = 32
	saltLength     = 32
)

// derivation holds the inputs of scrypt other than the password.
type derivation struct {
	cost KDF
	salt [saltLength]byte
}

func newDerivation(cost KDF) derivation {
	d := derivation{cost: cost}
	rand.Read(d.salt[:]) // never fails
	return d
}

// parseKeyFile returns nil for a file with other algorithms or further fields, which only [DecryptKey] reads.
func parseKeyFile(data []byte) *keyFile {
	f, d := new(keyFile), json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if !json.Valid(data) || d.Decode(f) != nil {
		return nil
	}
	c, p := &f.Crypto, &f.Crypto.KDFParams
	if f.Version != keyFileVersion || c.Cipher != keyFileCipher || len(c.CipherParams.IV) != aes.BlockSize ||
		c.KDF != keyFileKDF || p.DKLen != derivedLength || p.N < 2 || p.P < 1 || p.R != scryptR || len(p.Salt) != saltLength {
		return nil
	}
	return f
}

func (f *keyFile) derivation() derivation {
	p := &f.Crypto.KDFParams
	return derivation{KDF{p.N, p.P}, [saltLength]byte(p.Salt)}
}

// decrypt returns the file's key, or nil if the derived key is wrong or the file is damaged.
func (f *keyFile) decrypt(derived []byte) *ecdsa.PrivateKey {
	c := &f.Crypto
	if subtle.ConstantTimeCompare(crypto.Keccak256(derived[16:], c.CipherText), c.MAC) != 1 {
		return nil
	}
	plain, err := applyCTR(derived[:16], c.CipherParams.IV, c.CipherText)
	if err != nil {
		return nil
	}
	key, err := crypto.ToECDSA(plain)
	if err != nil {
		return nil
	}
	return key
}

// encodeKeyFile encrypts a key with the result of a derivation. Files that share a derived key rely on their random IVs.
func encodeKeyFile(key *ecdsa.PrivateKey, id uuid.UUID, d derivation, derived []byte) (data []byte, err error) {
	f := keyFile{Address: hex.EncodeToString(crypto.PubkeyToAddress(key.PublicKey).Bytes()), ID: id, Version: keyFileVersion}
	c, p := &f.Crypto, &f.Crypto.KDFParams
	c.Cipher, c.KDF, c.CipherParams.IV = keyFileCipher, keyFileKDF, make([]byte, aes.BlockSize)
	p.DKLen, p.N, p.P, p.R, p.Salt = derivedLength, d.cost.n, d.cost.p, scryptR, d.salt[:]
	rand.Read(c.CipherParams.IV) // never fails
	if c.CipherText, err = applyCTR(derived[:16], c.CipherParams.IV, crypto.FromECDSA(key)); err != nil {
		return nil, fmt.Errorf("encrypting account: %w", err)
	}
	c.MAC = crypto.Keccak256(derived[16:], c.CipherText)
	return json.Marshal(&f)
}

func applyCTR(key, iv, in []byte) ([]byte, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	out := make([]byte, len(in))
	cipher.NewCTR(block, iv).XORKeyStream(out, in)
	return out, nil
}

// hexBytes is encoded as hex digits without a prefix.
type hexBytes []byte

// MarshalText implements [encoding.TextMarshaler].
func (b hexBytes) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, b), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (b *hexBytes) UnmarshalText(text []byte) (err error) {
	*b, err = hex.AppendDecode(nil, text)
	return err
}

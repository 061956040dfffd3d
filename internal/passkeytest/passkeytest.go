// Package passkeytest signs like a passkey in tests, and holds the vectors of client data that every verifier must
// agree on.
package passkeytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// ClientData is a template of clientDataJSON, in which CHALLENGE stands for the challenge, and ESCAPED_CHALLENGE for the
// same in escape sequences.
type ClientData string

// The client data of a desktop browser and of Android, which escapes slashes.
const (
	Desktop ClientData = `{"type":"webauthn.get","challenge":"CHALLENGE","origin":"https://wallet.example","crossOrigin":false}`
	Android ClientData = `{"type":"webauthn.get","challenge":"CHALLENGE","origin":"https:\/\/wallet.example","androidPackageName":"com.android.chrome"}`
)

// forHash returns the client data of an assertion over hash.
func (c ClientData) forHash(hash common.Hash) []byte {
	challenge := base64.RawURLEncoding.EncodeToString(hash[:])
	var escaped []byte
	for _, r := range challenge {
		escaped = fmt.Appendf(escaped, `\u%04x`, r)
	}
	return []byte(strings.NewReplacer("ESCAPED_CHALLENGE", string(escaped), "CHALLENGE", challenge).Replace(string(c)))
}

// Vector is client data with the verdict of Allegro's peers.
type Vector struct {
	Name  string
	Valid bool
	Text  ClientData
}

//go:embed testdata/clientdata.json
var vectors []byte

// Vectors returns the vectors of escape sequences. The TypeScript verifier's tests read the same file.
func Vectors(t testing.TB) []Vector {
	t.Helper()
	var file struct{ Vectors []Vector }
	require.NoError(t, json.Unmarshal(vectors, &file))
	require.NotEmpty(t, file.Vectors)
	return file.Vectors
}

// Key is a passkey.
type Key struct {
	Address common.Address

	t      testing.TB
	key    *ecdsa.PrivateKey
	public []byte // x ‖ y
}

// New returns the passkey that is derived from a name.
func New(t testing.TB, name string) Key {
	t.Helper()
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), crypto.Keccak256([]byte(name)))
	require.NoError(t, err)
	point, err := key.PublicKey.Bytes()
	require.NoError(t, err)
	return Key{Address: common.BytesToAddress(crypto.Keccak256(point[1:])), t: t, key: key, public: point[1:]}
}

// Sign returns a WebAuthn signature over hash in Tempo's encoding.
func (k Key) Sign(hash common.Hash, template ClientData) []byte {
	k.t.Helper()
	authenticator, client := make([]byte, 37), template.forHash(hash)
	authenticator[32] = 1 // the user is present
	clientHash := sha256.Sum256(client)
	digest := sha256.Sum256(slices.Concat(authenticator, clientHash[:]))
	r, s, err := ecdsa.Sign(rand.Reader, k.key, digest[:])
	require.NoError(k.t, err)
	if other := new(big.Int).Sub(elliptic.P256().Params().N, s); other.Cmp(s) < 0 {
		s = other
	}
	return slices.Concat([]byte{2}, authenticator, client, common.BigToHash(r).Bytes(), common.BigToHash(s).Bytes(), k.public)
}

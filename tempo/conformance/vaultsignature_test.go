//go:build e2e

package conformance_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/base64"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	ethcrypto "github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/passkeytest"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// passkey is an account whose key is on the curve P-256.
type passkey struct {
	t       *testing.T
	key     *ecdsa.PrivateKey
	public  []byte // x ‖ y
	address common.Address
}

func newPasskey(t *testing.T) passkey {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), ethcrypto.Keccak256([]byte("conformance passkey")))
	require.NoError(t, err)
	point, err := key.PublicKey.Bytes()
	require.NoError(t, err)
	return passkey{t, key, point[1:], common.BytesToAddress(ethcrypto.Keccak256(point[1:]))}
}

// sign returns r ‖ s ‖ x ‖ y, with s in the lower half or the upper one.
func (k passkey) sign(digest [32]byte, low bool) []byte {
	der, err := k.key.Sign(nil, digest[:], crypto.SHA256)
	require.NoError(k.t, err)
	var sig struct{ R, S *big.Int }
	_, err = asn1.Unmarshal(der, &sig)
	require.NoError(k.t, err)
	if other := new(big.Int).Sub(elliptic.P256().Params().N, sig.S); (other.Cmp(sig.S) < 0) == low {
		sig.S = other
	}
	return slices.Concat(common.BigToHash(sig.R).Bytes(), common.BigToHash(sig.S).Bytes(), k.public)
}

// asserts returns a WebAuthn signing function, with the given authenticator flags and extra members in the client data.
func (k passkey) asserts(flags byte, more string) func(common.Hash) []byte {
	return func(id common.Hash) []byte {
		authenticator := make([]byte, 37)
		authenticator[32] = flags
		client := fmt.Appendf(nil, `{"type":"webauthn.get","challenge":"%s"%s}`, base64.RawURLEncoding.EncodeToString(id[:]), more)
		sum := sha256.Sum256(client)
		return slices.Concat([]byte{2}, authenticator, client, k.sign(sha256.Sum256(slices.Concat(authenticator, sum[:])), true))
	}
}

// The contract accepts every signature that peers accept, however unusual. Otherwise a payer could obtain a worthless
// certificate. A rejected signature does not affect the other payments of the list.
func TestVaultSignatures(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		k := newPasskey(t)
		const present, verified, backedUp, extensions = 0x01, 0x04, 0x18, 0x80
		ofLength := func(n int) func(common.Hash) []byte {
			least := len(k.asserts(present, `,"x":""`)(common.Hash{}))
			return k.asserts(present, `,"x":"`+strings.Repeat("a", n-least)+`"`)
		}
		cases := []struct {
			name  string
			valid bool
			sign  func(id common.Hash) []byte
		}{
			{"nothing", false, func(common.Hash) []byte { return nil }},
			{"P256 with a high s", false, func(id common.Hash) []byte { return slices.Concat([]byte{1}, k.sign(id, false), []byte{0}) }},
			{"another challenge", false, func(common.Hash) []byte { return k.asserts(present, "")(common.Hash{1}) }},
			{"no user", false, k.asserts(0, "")},
			{"extensions", false, k.asserts(present|extensions, "")},
			{"a byte too long", false, ofLength(2050)},
			{"P256", true, func(id common.Hash) []byte { return slices.Concat([]byte{1}, k.sign(id, true), []byte{0}) }},
			{"P256 of a browser", true, func(id common.Hash) []byte {
				return slices.Concat([]byte{1}, k.sign(sha256.Sum256(id[:]), true), []byte{1})
			}},
			{"WebAuthn", true, k.asserts(present|verified|backedUp, `,"origin":"https://shop.example","crossOrigin":false`)},
			{"the shortest", true, k.asserts(present, "")},
			{"the longest", true, ofLength(2049)},
			{"a user who is verified and not present", true, k.asserts(verified, "")},
			{"reserved flags", true, k.asserts(present|0x22, "")},
			{"members of other types, and twice", true, k.asserts(present, `,"origin":1e308,"origin":null,"crossOrigin":"é","Type":-0`)},
			{"white space", true, k.asserts(present, " \t\r\n")},
			{"the deepest nesting", true, k.asserts(present, `,"x":`+strings.Repeat("[", 16)+strings.Repeat("]", 16))},
		}
		s.settle(s.order(s.alice, person{address: k.address}, 0, dollars(1)))
		var list []order
		var seq uint64
		for _, c := range cases {
			o := s.order(s.alice, s.carol, seq, uint256.NewInt(1), func(e *fastpay.Envelope) { e.Sender = k.address })
			o.Signature = c.sign(o.id)
			signer, _, err := tx76.Recover(o.id, o.Signature)
			require.Equal(t, c.valid, err == nil && signer == k.address, "%s, at peers: %v", c.name, err)
			if list = append(list, o); c.valid {
				seq++
			}
		}
		for i, result := range s.settle(list...) {
			require.Equal(t, map[bool]vault.Result{true: vault.Settled, false: vault.Signature}[cases[i].valid], result, cases[i].name)
		}
		require.Equal(t, seq, s.inside(s.carol).Balance.Uint64())
	})
}

// The contract accepts all escape sequences in client data that peers accept.
func TestVaultEscapedClientData(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		key := passkeytest.New(t, "phone")
		s.settle(s.order(s.alice, person{address: key.Address}, 0, dollars(1)))
		var list []order
		var names []string
		for _, v := range passkeytest.Vectors(t) {
			if v.Valid {
				o := s.order(s.alice, s.carol, uint64(len(list)), uint256.NewInt(1), func(e *fastpay.Envelope) { e.Sender = key.Address })
				o.Signature = key.Sign(o.id, v.Text)
				list, names = append(list, o), append(names, v.Name)
			}
		}
		for i, result := range s.settle(list...) {
			require.Equal(t, vault.Settled, result, names[i])
		}
		require.EqualValues(t, len(list), s.inside(s.carol).Balance.Uint64())
	})
}

// A valid signature by an access key is rejected, because its owner could revoke the key after certification.
func TestVaultAccessKey(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		o := s.order(s.alice, s.bob, 0, dollars(1))
		inner, err := tx76.SignSecp256k1(ethcrypto.Keccak256Hash([]byte{4}, o.id[:], s.alice.address[:]), s.bob.key)
		require.NoError(t, err)
		o.Signature = slices.Concat([]byte{4}, s.alice.address[:], inner)
		root, _, err := tx76.Recover(o.id, o.Signature)
		require.NoError(t, err)
		require.Equal(t, s.alice.address, root)
		require.Equal(t, []vault.Result{vault.Signature}, s.settle(o))
		s.requireInside(15, 5, 0)
	})
}

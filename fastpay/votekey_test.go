package fastpay

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha512"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/oasisprotocol/curve25519-voi/curve"
	"github.com/oasisprotocol/curve25519-voi/curve/scalar"
	"github.com/stretchr/testify/require"
)

// secretPoint is the encoding of secret·B plus a point of small order.
type secretPoint struct {
	secret  *scalar.Scalar
	encoded []byte
}

// oddPoints returns points of small, mixed and prime order, and encodings that are not canonical or not on the curve.
func oddPoints(t *testing.T) (points []secretPoint) {
	random, err := scalar.New().SetRandom(rand.NewChaCha8([32]byte{}))
	require.NoError(t, err)
	for _, secret := range []*scalar.Scalar{scalar.New(), random} {
		for _, torsion := range curve.EIGHT_TORSION {
			p := curve.NewEdwardsPoint().MulBasepoint(curve.ED25519_BASEPOINT_TABLE, secret)
			encoded, err := p.Add(p, torsion).MarshalBinary()
			require.NoError(t, err)
			points = append(points, secretPoint{secret, encoded})
		}
	}
	prime := new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 255), big.NewInt(19))
	for _, y := range []*big.Int{big.NewInt(1), big.NewInt(2), prime, new(big.Int).Add(prime, big.NewInt(1)), new(big.Int).Sub(prime, big.NewInt(1))} {
		for sign := range uint(2) {
			encoded := new(big.Int).SetBit(y, 255, sign).FillBytes(make([]byte, 32))
			slices.Reverse(encoded)
			points = append(points, secretPoint{scalar.New(), encoded})
		}
	}
	return points
}

// Ed25519 libraries disagree on these signatures. A dishonest validator must not be able to make a QC that only some peers
// accept.
func TestVotesVerifyAsInTheStandardLibrary(t *testing.T) {
	order, _ := new(big.Int).SetString("1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed", 16)
	points, verdicts := oddPoints(t), make(map[bool]int)
	for _, key := range points {
		c, err := NewCommittee(testChainID, 1, 1, 2, PaymentLane, []Member{{Key: [32]byte(key.encoded), Weight: 1}})
		require.NoError(t, err)
		for i, r := range points {
			digest := common.Hash{byte(i)}
			hash := sha512.Sum512(slices.Concat(r.encoded, key.encoded, digest[:]))
			s, err := scalar.NewFromBytesModOrderWide(hash[:])
			require.NoError(t, err)
			reduced, err := s.Add(r.secret, s.Mul(s, key.secret)).MarshalBinary()
			require.NoError(t, err)
			unreduced := bytes.Clone(reduced)
			slices.Reverse(unreduced)
			new(big.Int).Add(new(big.Int).SetBytes(unreduced), order).FillBytes(unreduced)
			slices.Reverse(unreduced)
			for _, s := range [][]byte{reduced, unreduced, reduced[:31]} {
				signature := slices.Concat(r.encoded, s)
				want := ed25519.Verify(key.encoded, digest[:], signature)
				require.Equal(t, want, c.verify(0, digest, signature), "key %x, signature %x", key.encoded, signature)
				verdicts[want]++
			}
		}
	}
	require.Greater(t, min(verdicts[true], verdicts[false]), 20)
}

func TestVotesAreSignedAsInTheStandardLibrary(t *testing.T) {
	for i := range byte(32) {
		key, digest := ed25519.NewKeyFromSeed(H("seed", []byte{i}).Bytes()), H("digest", []byte{i})
		require.Equal(t, ed25519.Sign(key, digest[:]), sign(key, digest))
	}
}

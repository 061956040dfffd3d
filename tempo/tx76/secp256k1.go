package tx76

import (
	"bytes"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"sync"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// secp256k1HalfOrder is half the group order, rounded down. It is the largest s of a canonical signature.
var secp256k1HalfOrder = common.FromHex("7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0")

// IsCanonicalSecp256k1 reports whether sig has the only secp256k1 form that Allegro's payments may use: 65 bytes, s in
// the lower half, and v 27 or 28. It does not verify the signature.
func IsCanonicalSecp256k1(sig []byte) bool {
	return len(sig) == secp256k1Length && lowS(sig) && (sig[64] == 27 || sig[64] == 28)
}

// SignSecp256k1 signs hash and returns 65 bytes r ‖ s ‖ v with low s and v 27
// or 28. Signing is deterministic (RFC 6979).
func SignSecp256k1(hash common.Hash, key *ecdsa.PrivateKey) ([]byte, error) {
	sig, err := crypto.Sign(hash[:], key)
	if err != nil {
		return nil, fmt.Errorf("signing with secp256k1: %w", err)
	}
	sig[64] += 27
	return sig, nil
}

// recoveryInput holds the arguments of a recovery. They are pooled, because a C function cannot read a goroutine's stack.
type recoveryInput struct {
	hash common.Hash
	sig  [secp256k1Length]byte // with v 0 or 1
}

var recoveryInputs = sync.Pool{New: func() any { return new(recoveryInput) }}

// recoverSecp256k1 returns the signer of a 65-byte signature over hash.
func recoverSecp256k1(hash common.Hash, sig []byte) (common.Address, error) {
	in := recoveryInputs.Get().(*recoveryInput)
	defer recoveryInputs.Put(in)
	*in = recoveryInput{hash, [secp256k1Length]byte(sig)}
	switch v := sig[64]; v {
	case 0, 1:
	case 27, 28:
		in.sig[64] = v - 27
	default:
		return common.Address{}, fmt.Errorf("recovery value v is %d, expected 27 or 28", v)
	}
	if !lowS(sig) {
		return common.Address{}, errHighS
	}
	pub, err := crypto.Ecrecover(in.hash[:], in.sig[:])
	if err != nil {
		return common.Address{}, fmt.Errorf("cannot recover the public key: %w", err)
	}
	return addressOf(pub[1:]), nil
}

// errHighS rejects the malleated form of an ECDSA signature, which anybody can derive from the canonical one.
var errHighS = errors.New("s is above half of the group order")

// lowS reports whether the s of a 65-byte signature is in the lower half of the group order.
func lowS(sig []byte) bool {
	return bytes.Compare(sig[32:64], secp256k1HalfOrder) <= 0
}

// addressOf returns the account of an uncompressed public key x ‖ y.
func addressOf(xy []byte) common.Address {
	h := crypto.Keccak256Hash(xy)
	return common.BytesToAddress(h[12:])
}

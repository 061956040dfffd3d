package fastpay

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519/extra/cache"
)

// voteKeys verifies signatures with precomputed tables of the recently used keys, which takes half as long as crypto/ed25519.
// A table has 1.5 KiB.
var voteKeys = cache.NewVerifier(cache.NewLRUCache(2 * MaxMembers))

// standardRules accepts exactly the signatures that crypto/ed25519 accepts (section 1, Votes).
var standardRules = &ed25519.Options{Verify: ed25519.VerifyOptionsStdLib}

// verify reports whether sig is validator i's Ed25519 signature of digest.
func (c *Committee) verify(i int, digest common.Hash, sig []byte) bool {
	return voteKeys.VerifyWithOptions(ed25519.PublicKey(c.Key(i)), digest[:], sig, standardRules)
}

// sign returns the same signature as crypto/ed25519, in half the time.
func sign(key []byte, digest common.Hash) []byte { return ed25519.Sign(key, digest[:]) }

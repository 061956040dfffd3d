package fastpay

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
)

// All of these inputs share one entry.
func TestMerkleCacheReturnsThePlainHashes(t *testing.T) {
	plain := accountTraits.merkle
	c, inputs := newMerkleCache(plain), []common.Hash{{}, {}, {31: 1}}
	for _, left := range inputs {
		equal(t, "leaf", c.leaf(left), plain.leaf(left))
		for _, right := range inputs {
			equal(t, "node", c.node(left, right), plain.node(left, right))
			equal(t, "mirrored node", c.node(right, left), plain.node(right, left))
		}
	}
}

func TestCachedSignatureAppliesOnlyToTheSameVote(t *testing.T) {
	n := newNetwork4(t)
	v, good := NewVerifier(n.Rules, nil), n.batch(t, n.c, 1, ids(4)...).Certificate(0)
	for _, change := range []func(*certificateBody){
		func(b *certificateBody) { b.Signer++ },
		func(b *certificateBody) { b.Count-- }, // the path leads to the same root
		func(b *certificateBody) { b.Index++ },
		func(b *certificateBody) { b.Signature[0]++ },
	} {
		_, err := v.ParseCertificate(n.c.ID(), good.id, good.Encode())
		noError(t, err)
		body := good.body
		change(&body)
		_, err = v.ParseCertificate(n.c.ID(), good.id, body.appendTo(nil))
		refused(t, err, InvalidFormat, "does not verify")
	}
}

// Votes of two committees arrive together during a succession, and must not replace the cache each time.
func TestCommitteesShareAMerkleCache(t *testing.T) {
	r := newSigCache()
	equal(t, "cache", r.merkle(newNetwork(t, 1).c), r.merkle(newNetwork4(t).c))
}

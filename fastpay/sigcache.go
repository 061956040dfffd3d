package fastpay

import (
	"crypto/sha256"
	"sync"

	"github.com/ethereum/go-ethereum/common"
)

// maxCachedSigs is the cache's size: a few seconds of signatures at the highest rate. When it is full, the older half
// is dropped.
const maxCachedSigs = 4_096

// sigCache remembers verified batch signatures. The same batch arrives whole, as excerpts and as certificates, and its
// signature costs more to verify than everything else. A nil cache remembers nothing. Safe for concurrent use.
type sigCache struct {
	onCheck func() // see [Verifier.OnCheck]; may be nil

	mu         sync.Mutex
	young, old map[common.Hash]struct{}
}

// skipVerify is passed in place of a cache to skip signatures that this peer verified before it stored them.
var skipVerify = new(sigCache)

func newSigCache() *sigCache { return &sigCache{young: make(map[common.Hash]struct{})} }

// verify reports whether a validator signed the root of a batch.
func (r *sigCache) verify(c *Committee, signer, count int, root common.Hash, signature *[64]byte) bool {
	digest := c.scheme.voteDigest(c, c.Key(signer), count, root)
	if r == nil {
		return c.scheme.verifyVote(c, signer, digest, *signature)
	}
	// The digest, the signature and the key determine the result.
	var both [128]byte
	copy(both[:], digest[:])
	copy(both[32:], signature[:])
	copy(both[96:], c.Key(signer))
	key := common.Hash(sha256.Sum256(both[:]))
	if r.has(key) {
		return true
	}
	r.countCheck()
	if !c.scheme.verifyVote(c, signer, digest, *signature) {
		return false
	}
	r.add(key)
	return true
}

func (r *sigCache) countCheck() {
	if r != nil && r.onCheck != nil {
		r.onCheck()
	}
}

func (r *sigCache) has(key common.Hash) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, young := r.young[key]
	_, old := r.old[key]
	return young || old
}

func (r *sigCache) add(key common.Hash) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.young) >= maxCachedSigs/2 {
		r.young, r.old = make(map[common.Hash]struct{}, maxCachedSigs/2), r.young
	}
	r.young[key] = struct{}{}
}

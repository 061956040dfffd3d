package fastpay

import (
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
	young, old map[signedRoot]struct{}
}

// signedRoot holds everything that determines whether a batch's signature is valid.
type signedRoot struct {
	committee     *Committee
	signer, count int32
	root          common.Hash
	signature     [64]byte
}

// skipVerify is passed in place of a cache to skip signatures that this peer verified before it stored them.
var skipVerify = new(sigCache)

func newSigCache() *sigCache {
	return &sigCache{young: make(map[signedRoot]struct{}), old: make(map[signedRoot]struct{})}
}

// verify reports whether a validator signed the root of a batch.
func (r *sigCache) verify(c *Committee, signer, count int, root common.Hash, signature *[64]byte) bool {
	key := signedRoot{c, int32(signer), int32(count), root, *signature}
	if r.has(key) {
		return true
	}
	r.countCheck()
	if !c.scheme.verifyVote(c, signer, c.scheme.voteDigest(c, c.Key(signer), count, root), *signature) {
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

func (r *sigCache) has(key signedRoot) bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, young := r.young[key]
	_, old := r.old[key]
	return young || old
}

func (r *sigCache) add(key signedRoot) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.young) >= maxCachedSigs/2 {
		clear(r.old)
		r.young, r.old = r.old, r.young
	}
	r.young[key] = struct{}{}
}

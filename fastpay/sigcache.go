package fastpay

import (
	"crypto/sha256"
	"sync"

	"github.com/ethereum/go-ethereum/common"
)

// maxRoots is the number of signatures after which the older half of what is remembered
// goes: those of some seconds at the highest rate.
const maxCachedSigs = 4_096

// roots remembers whose signatures over roots of batches have been verified: a batch comes
// as a whole, as excerpts and as certificates, and its one signature costs more than all
// the rest of it. nil remembers nothing. Safe for concurrent use.
type sigCache struct {
	mu         sync.Mutex // guards what follows
	young, old map[common.Hash]struct{}
}

// trusted are the roots of what this peer verified before it stored it: their signatures are
// taken for good.
var skipVerify = new(sigCache)

func newSigCache() *sigCache { return &sigCache{young: make(map[common.Hash]struct{})} }

// verify reports whether a member signed the root of a batch.
func (r *sigCache) verify(c *Committee, signer, count int, root common.Hash, signature *[64]byte) bool {
	digest := c.scheme.voteDigest(c, c.Key(signer), count, root)
	if r == nil {
		return c.scheme.verifyVote(c, signer, digest, *signature)
	}
	// With the member's key the two together are all that is verified.
	var both [128]byte
	copy(both[:], digest[:])
	copy(both[32:], signature[:])
	copy(both[96:], c.Key(signer))
	key := common.Hash(sha256.Sum256(both[:]))
	if r.has(key) {
		return true
	}
	if !c.scheme.verifyVote(c, signer, digest, *signature) {
		return false
	}
	r.add(key)
	return true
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

package tempo

import (
	"iter"

	lru "github.com/hashicorp/golang-lru/v2"
)

// maxSearchProgress bounds the searches of each kind that can be resumed.
const maxSearchProgress = 16_384

// searchProgress holds, for each backward search of the logs, the newest block that it has not ruled out. A search can take
// thousands of requests, so it would never end if each rate limit or deadline restarted it. It is safe for concurrent use.
type searchProgress[K comparable] struct {
	newest *lru.Cache[K, uint64]
}

// resume returns the newest block, up to limit, that one of the searches has not ruled out.
func (p searchProgress[K]) resume(searches iter.Seq[K], limit uint64) (block uint64) {
	for key := range searches {
		newest, known := p.newest.Get(key)
		if !known {
			return limit
		}
		block = max(block, newest)
	}
	return min(block, limit)
}

// advance records that the searches have ruled out everything after a block. That must stay true after a reorganisation.
func (p searchProgress[K]) advance(searches iter.Seq[K], block uint64) {
	for key := range searches {
		if newest, known := p.newest.Peek(key); !known || block < newest {
			p.newest.Add(key, block)
		}
	}
}

// forget makes the searches start again.
func (p searchProgress[K]) forget(searches iter.Seq[K]) {
	for key := range searches {
		p.newest.Remove(key)
	}
}

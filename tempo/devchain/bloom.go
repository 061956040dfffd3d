package devchain

import (
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/internal/bloom"
)

// memoTopic is the position of the memo among the topics. Memos are unique, so they are not cached.
const memoTopic = 3

// bloomOf returns the bloom filter of a receipt's logs.
func bloomOf(cache *bloom.Cache, logs []*types.Log) (filter types.Bloom) {
	for _, l := range logs {
		cache.Emitter(l.Address).AddTo(&filter)
		for i := range l.Topics {
			if i < memoTopic {
				cache.Topic(l.Topics[i]).AddTo(&filter)
			} else {
				bloom.Of(l.Topics[i][:]).AddTo(&filter)
			}
		}
	}
	return filter
}

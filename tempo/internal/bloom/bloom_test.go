package bloom

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/stretchr/testify/require"
)

// Filters and lookups equal go-ethereum's, including false positives, and also after the cache has been full.
func TestCacheAgreesWithEthereum(t *testing.T) {
	var cache Cache
	var got, want types.Bloom
	for i := range maxCached/2 + 1_000 {
		address := common.Address{byte(i), byte(i >> 8)}
		topic := common.BytesToHash(address[:])
		if i%100 == 0 {
			cache.Topic(topic).AddTo(&got)
			want.Add(topic[:])
		}
		require.True(t, want.Test(topic[:]) == cache.Topic(topic).In(&got), i)
		require.True(t, want.Test(address[:]) == cache.Emitter(address).In(&got), i)
	}
	require.Equal(t, want, got)
	require.LessOrEqual(t, len(cache.bits), maxCached)
	require.Zero(t, testing.AllocsPerRun(10, func() { cache.Topic(common.Hash{1}) }))
}

//go:build e2e

package devchain

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/internal/bloom"
)

// The filters equal Ethereum's, even if an address is both an emitter and a topic.
func TestBloomOf(t *testing.T) {
	blooms := new(bloom.Cache)
	for i := range byte(100) {
		emitter := common.Address{i, 1}
		r := &types.Receipt{Logs: []*types.Log{
			{Address: emitter, Topics: []common.Hash{tempo.TopicTransfer, common.BytesToHash(emitter[:]), {i}, {i, i}}},
			{Address: tempo.PathUSD, Topics: []common.Hash{{i / 2}}},
			{Address: common.Address{i / 3}},
		}}
		if got, want := bloomOf(blooms, r.Logs), types.CreateBloom(r); got != want {
			t.Fatalf("filter %d: %x, want %x", i, got, want)
		}
	}
}

//go:build e2e

package peer

import (
	"testing"

	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// A lane's last outcome survives a restart with all its fields. A store without outcomes returns nil.
func TestOutcomesOutlastARestart(t *testing.T) {
	disk := vfs.NewMem()
	open := func() (*replica.Store, *outcomes) {
		store, err := replica.OpenStore("/data", disk)
		require.NoError(t, err)
		return store, newOutcomes(store)
	}
	other := tx76.Lane{Owner: common.Address{2}, NonceKey: *uint256.NewInt(0x41)}
	refused := tx76.Outcome{
		Sender: other.Owner, NonceKey: other.NonceKey, Nonce: 3, Success: true, GasUsed: 14,
		Blocked: []tx76.Blocked{{Transfer: tx76.MemoTransfer{Memo: common.Hash{15}}, Claimant: common.Address{16}, Receipt: "what the claim shows"}},
	}
	lane := tx76.Lane{Owner: common.Address{1}, NonceKey: *uint256.NewInt(0x41)}
	first := tx76.Outcome{Sender: lane.Owner, NonceKey: lane.NonceKey, Nonce: 6, TxHash: common.Hash{2}, BlockNumber: 8, Attempted: common.Hash{3}, Outflow: common.Hash{4}}
	last := tx76.Outcome{
		Sender: lane.Owner, NonceKey: lane.NonceKey, Nonce: 7, TxHash: common.Hash{5}, BlockHash: common.Hash{6}, BlockNumber: 9, BlockTime: 10, TxIndex: 11, Success: true, Plain: 1,
		VaultFee:  *uint256.NewInt(13),
		Transfers: []tx76.MemoTransfer{{Token: common.Address{7}, From: lane.Owner, To: common.Address{8}, Amount: *uint256.NewInt(12), Memo: common.Hash{9}}},
	}
	store, kept := open()
	o, err := kept.Last(lane)
	require.NoError(t, err)
	require.Nil(t, o)
	require.NoError(t, kept.Keep([]tx76.Outcome{first}))
	o, err = kept.Last(lane)
	require.NoError(t, err)
	require.Equal(t, first, *o)
	require.NoError(t, kept.Keep([]tx76.Outcome{last, first, refused}))
	require.NoError(t, kept.Keep([]tx76.Outcome{first}), "an older outcome was looked up")
	require.NoError(t, store.Close())

	store, kept = open()
	require.NoError(t, kept.Keep([]tx76.Outcome{first}), "it was looked up again")
	o, err = kept.Last(lane)
	require.NoError(t, err)
	require.Equal(t, last, *o)
	o, err = kept.Last(other)
	require.NoError(t, err)
	require.Equal(t, refused, *o, "a blocked transfer stays claimable")
	o, err = kept.Last(tx76.Lane{Owner: lane.Owner, NonceKey: *uint256.NewInt(7)})
	require.NoError(t, err)
	require.Nil(t, o)
	require.NoError(t, store.Close())
}

// The follower and lookups store outcomes concurrently. The newest one must remain, because a pruning node cannot supply
// it again.
func TestConcurrentOutcomesLeaveTheNewest(t *testing.T) {
	store, err := replica.OpenStore("/data", vfs.NewMem())
	require.NoError(t, err)
	kept := newOutcomes(store)
	const writers = 8
	for owner := range byte(100) {
		var g errgroup.Group
		for nonce := range uint64(writers) {
			g.Go(func() error { return kept.Keep([]tx76.Outcome{{Sender: common.Address{owner}, Nonce: nonce}}) })
		}
		require.NoError(t, g.Wait())
		last, err := kept.Last(tx76.Lane{Owner: common.Address{owner}})
		require.NoError(t, err)
		require.EqualValues(t, writers-1, last.Nonce)
	}
	require.NoError(t, store.Close())
}

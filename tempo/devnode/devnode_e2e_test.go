//go:build e2e

package devnode_test

import (
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/tempo/devnode/devnodetest"
)

// The real node reports its chain id, produces blocks, and resumes from its data directory.
func TestTempo(t *testing.T) {
	opts := devnode.Options{Path: devnodetest.Path(t), BlockTime: 200 * time.Millisecond, Dir: t.TempDir()}
	var before hexutil.Uint64
	for range 2 {
		p, err := devnode.Start(t.Context(), opts)
		require.NoError(t, err)
		client, err := rpc.DialContext(t.Context(), "ws"+p.URL()[len("http"):])
		require.NoError(t, err)
		var id hexutil.Uint64
		require.NoError(t, client.CallContext(t.Context(), &id, "eth_chainId"))
		require.EqualValues(t, devnode.ChainID, id)
		height := before
		require.Eventually(t, func() bool {
			return client.CallContext(t.Context(), &height, "eth_blockNumber") == nil && height > before+2
		}, time.Minute, 50*time.Millisecond)
		before = height
		client.Close()
		require.NoError(t, p.Stop())
	}
}

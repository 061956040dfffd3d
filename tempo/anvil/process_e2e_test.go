//go:build e2e

package anvil_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
)

// The real anvil listens at the reported address, produces blocks at the configured interval, and releases its port.
func TestAnvil(t *testing.T) {
	p, err := anvil.Start(t.Context(), anvil.Options{Path: anviltest.Path(t), BlockTime: 50 * time.Millisecond})
	require.NoError(t, err)
	for _, scheme := range []string{"http", "ws"} {
		client, err := rpc.DialContext(t.Context(), scheme+strings.TrimPrefix(p.URL(), "http"))
		require.NoError(t, err)
		defer client.Close()
		var id hexutil.Uint64
		require.NoError(t, client.CallContext(t.Context(), &id, "eth_chainId"))
		require.EqualValues(t, 31337, id)
		require.Eventually(t, func() bool {
			var height hexutil.Uint64
			return client.CallContext(t.Context(), &height, "eth_blockNumber") == nil && height > 1
		}, 10*time.Second, 10*time.Millisecond)
	}
	require.NoError(t, p.Stop())
	_, err = net.Dial("tcp", strings.TrimPrefix(p.URL(), "http://"))
	require.Error(t, err)
	_, err = anvil.Start(t.Context(), anvil.Options{Hardfork: "t99"})
	require.ErrorContains(t, err, "t99", "quoted")
}

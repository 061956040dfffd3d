//go:build e2e

package peer_test

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/docs/examples/peer"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// Existing users of this package keep working: the same directory gives the same peer identity.
func TestOpen(t *testing.T) {
	chain, err := devchain.New(devchain.DefaultConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, chain.Close()) }()
	node := httptest.NewServer(chain.Handler())
	defer node.Close()
	file := testnet.NewFile(netfile.PaymentLane, time.Second)
	file.Committees = []netfile.Committee{{Epoch: 1, End: 1 << 40, Members: []netfile.Member{{Name: "dave", Key: netfile.Key{1}, Weight: 1, Sponsor: netfile.Address{1}}}}}
	data, err := file.Encode()
	require.NoError(t, err)
	dir := t.TempDir()
	network, key := filepath.Join(dir, "network.toml"), filepath.Join(dir, "key.hex")
	require.NoError(t, os.WriteFile(network, data, 0o600))
	require.NoError(t, os.WriteFile(key, []byte("0000000000000000000000000000000000000000000000000000000000000001"), 0o600))
	var ids []string
	for range 2 {
		edited := false
		p, err := peer.Open(t.Context(), network, node.URL, key, filepath.Join(dir, "peer"), func(*client.Config) { edited = true })
		require.NoError(t, err)
		require.True(t, edited)
		require.Equal(t, "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf", p.Address().Hex())
		ids = append(ids, p.Node().ID().String())
		require.NoError(t, p.Close())
	}
	require.Equal(t, ids[0], ids[1])
}

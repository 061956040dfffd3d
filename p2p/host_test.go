package p2p

import (
	"fmt"
	"testing"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/stretchr/testify/require"
)

// All connected peers can use identify, ping and gossip at once. libp2p's default limits allow only 64 per GB of
// memory, and a peer whose ping is refused treats this node as dead.
func TestStreamsForAll(t *testing.T) {
	limits := DefaultConfig(RoleValidator).Limits
	limits.SetConnections(3000)
	resources, err := transport.NewResourceManager(limits.ConnHigh, true)
	require.NoError(t, err)
	defer func() {
		if err := resources.Close(); err != nil {
			t.Error(err)
		}
	}()
	services := map[protocol.ID]string{identify.ID: identify.ServiceName, ping.ID: ping.ServiceName, gossip.Protocols[0]: ""}
	for i := range limits.ConnHigh {
		id := peer.ID(fmt.Sprintf("wallet %d", i))
		for proto, service := range services {
			stream, err := resources.OpenStream(id, network.DirInbound)
			if err == nil {
				err = stream.SetProtocol(proto)
			}
			if err == nil && service != "" {
				err = stream.SetService(service)
			}
			if err != nil {
				t.Fatalf("%s of wallet %d: %v", proto, i+1, err)
			}
		}
	}
}

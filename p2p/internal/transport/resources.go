package transport

import (
	"math"
	"net/netip"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	connrate "github.com/libp2p/go-libp2p/x/rate"
)

const (
	// ConnsPerIP is the minimum limit on connections from one IP address. It allows for wallets behind one NAT, or a load
	// generator; libp2p's default of 8 is too few for an office.
	ConnsPerIP = 64
	// IPShare lets one IP address have 1/IPShare of all connections if that is more than ConnsPerIP. A mobile network puts
	// thousands of users behind one address.
	IPShare = 16
	// streamsPerConn is the average number of streams that a peer has open: three permanent ones, and requests.
	streamsPerConn = 8
	// streamMemory is the receive window that yamux reserves for each stream when it opens.
	streamMemory = 256 << 10
)

// NewResourceManager returns libp2p's automatically scaled limits, adjusted for connHigh connections plus the
// validators, and with the limits of Allegro's stream protocols.
func NewResourceManager(connHigh int, noMetrics bool) (network.ResourceManager, error) {
	service := func(streams int, memory int64) rcmgr.ResourceLimits {
		return rcmgr.ResourceLimits{
			Streams: rcmgr.LimitVal(streams), StreamsInbound: rcmgr.LimitVal(streams), StreamsOutbound: rcmgr.LimitVal(streams),
			Memory: rcmgr.LimitVal64(memory),
		}
	}
	conns := max(2*connHigh, 128)
	all := func(conns int) rcmgr.ResourceLimits {
		limits := service(streamsPerConn*conns, int64(streamsPerConn*conns*streamMemory))
		limits.Conns, limits.ConnsInbound, limits.ConnsOutbound, limits.FD = rcmgr.LimitVal(2*conns), rcmgr.LimitVal(conns), rcmgr.LimitVal(conns), rcmgr.LimitVal(2*conns)
		return limits
	}
	limits := rcmgr.PartialLimitConfig{
		System: all(conns),
		// Limit connections that are still in their handshake, so that they leave capacity for validators.
		Transient:    all(max(conns/4, 2*ConnsPerIP)),
		Service:      make(map[string]rcmgr.ResourceLimits),
		ServicePeer:  make(map[string]rcmgr.ResourceLimits),
		Protocol:     make(map[protocol.ID]rcmgr.ResourceLimits),
		ProtocolPeer: make(map[protocol.ID]rcmgr.ResourceLimits),
	}
	// libp2p counts a stream in the scopes of both its service and its protocol, so both get the same limits.
	for _, p := range wire.Protocols {
		total, perPeer := service(max(p.Streams, connHigh+p.Streams/4), p.Memory), service(p.PeerStreams, p.PeerMemory)
		limits.Service[p.Service], limits.ServicePeer[p.Service] = total, perPeer
		limits.Protocol[p.ID], limits.ProtocolPeer[p.ID] = total, perPeer
	}
	// Each peer uses identify and ping, and has a gossip stream in each direction.
	each := service(conns, int64(2*conns*streamMemory))
	each.Streams *= 2
	limits.Service[identify.ServiceName], limits.Service[ping.ServiceName] = each, each
	for _, id := range append([]protocol.ID{identify.ID, identify.IDPush, ping.ID}, gossip.Protocols...) {
		limits.Protocol[id] = each
	}
	perIP := connsPerIP(connHigh)
	opts := []rcmgr.Option{
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: perIP}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: perIP}}),
		rcmgr.WithNetworkPrefixLimit([]rcmgr.NetworkPrefixLimit{{Network: localhost, ConnCount: math.MaxInt}}, nil),
		rcmgr.WithConnRateLimiters(connRateLimiter(perIP)),
	}
	if noMetrics {
		opts = append(opts, rcmgr.WithMetricsDisabled())
	}
	return rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(limits.Build(autoScaled())), opts...)
}

func connsPerIP(connHigh int) int { return max(ConnsPerIP, connHigh/IPShare) }

// localhost is exempt from the limits per address. Other loopback addresses are not, so they can simulate strangers.
var localhost = netip.MustParsePrefix("127.0.0.1/32")

// connRateLimiter lets one IP address open perIP connections at once and as many again per minute. Localhost is not
// limited.
func connRateLimiter(perIP int) *connrate.Limiter {
	limit := connrate.Limit{RPS: float64(perIP) / 60, Burst: perIP}
	return &connrate.Limiter{
		NetworkPrefixLimits: []connrate.PrefixLimit{
			{Prefix: localhost},
			{Prefix: netip.MustParsePrefix("::1/128")},
		},
		SubnetRateLimiter: connrate.SubnetLimiter{
			IPv4SubnetLimits: []connrate.SubnetLimit{{PrefixLength: 32, Limit: limit}},
			IPv6SubnetLimits: []connrate.SubnetLimit{{PrefixLength: 56, Limit: limit}},
			GracePeriod:      time.Minute,
		},
	}
}

// autoScaled returns libp2p's default limits for this machine.
func autoScaled() rcmgr.ConcreteLimitConfig {
	scaling := rcmgr.DefaultLimits
	libp2p.SetDefaultServiceLimits(&scaling)
	return scaling.AutoScale()
}

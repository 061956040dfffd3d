package p2p

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	logging "github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/gologshim"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	connrate "github.com/libp2p/go-libp2p/x/rate"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
)

var log = logging.Logger("allegro/p2p")

// shareLog makes libp2p and pubsub log through go-log, so that one set of levels
// holds for all.
var shareLog = sync.OnceFunc(func() { gologshim.SetDefaultHandler(logging.SlogHandler()) })

// newHost returns a host that does not listen yet: whoever connects before pubsub
// and the stream handlers exist learns of them by identify push only, which is
// rate limited. Addresses are configured, never guessed: there is no relay, no NAT
// traversal and no discovery. refused counts the connections that there is no room for.
func newHost(cfg *Config, refused prometheus.Counter) (host.Host, error) {
	shareLog()
	opts := []libp2p.Option{
		libp2p.Identity(cfg.Identity.key),
		libp2p.UserAgent(fmt.Sprintf("allegro/%s/%s", cfg.Version, cfg.Role)),
		libp2p.NoListenAddrs,
		libp2p.Security(noise.ID, noise.New),
		libp2p.Muxer(yamux.ID, yamux.DefaultTransport),
		libp2p.SwarmOpts(swarm.WithDialRanker(rankDials)),
		libp2p.Ping(true),
		libp2p.DisableRelay(),
		libp2p.ForceReachabilityPublic(), // no probing by AutoNAT
		libp2p.DisableIdentifyAddressDiscovery(),
		// A dead committee member is dialed for as long as it is dead: that says
		// nothing about UDP or IPv6.
		libp2p.UDPBlackHoleSuccessCounter(nil),
		libp2p.IPv6BlackHoleSuccessCounter(nil),
	}
	if len(cfg.Announce) > 0 {
		announced, err := multiaddrs(cfg.Announce)
		if err != nil {
			return nil, fmt.Errorf("p2p: announce %w", err)
		}
		if cfg.Browser {
			announced = withBrowser(announced, cfg.Certificate != "")
		}
		opts = append(opts, libp2p.AddrsFactory(func([]ma.Multiaddr) []ma.Multiaddr { return announced }))
	}
	if cfg.Registerer != nil {
		opts = append(opts, libp2p.PrometheusRegisterer(cfg.Registerer))
	} else {
		opts = append(opts, libp2p.DisableMetrics())
	}
	switch {
	case cfg.Transport != nil:
		opts = append(opts, cfg.Transport...)
	case cfg.Browser:
		var c *certificate
		if cfg.Certificate != "" {
			var err error
			if c, err = newCertificate(cfg.Certificate, cfg.CertificateKey); err != nil {
				return nil, err
			}
		}
		opts = append(append(opts, browserTransports(c)...), libp2p.Transport(quic.NewTransport))
	default:
		// With SO_REUSEPORT, two nodes would share a port and each get half of the
		// connections.
		opts = append(opts, libp2p.Transport(tcp.NewTCPTransport, tcp.DisableReuseport()), libp2p.Transport(quic.NewTransport))
	}
	basic, err := connmgr.NewConnManager(cfg.Limits.ConnLow, cfg.Limits.ConnHigh, connmgr.WithGracePeriod(cfg.Limits.ConnGrace))
	if err != nil {
		return nil, fmt.Errorf("p2p: connection manager: %w", err)
	}
	manager := &places{BasicConnMgr: basic, refused: refused, reserved: make(map[PeerID]struct{})}
	resources, err := newResourceManager(&cfg.Limits, cfg.Registerer == nil)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("p2p: resource manager: %w", err), manager.Close())
	}
	h, err := libp2p.New(append(opts, libp2p.ConnectionManager(manager), libp2p.ConnectionGater(manager), libp2p.ResourceManager(resources))...)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("p2p: building host: %w", err), manager.Close(), resources.Close())
	}
	return h, nil
}

// quicAfter is the head start of TCP where a peer offers both: QUIC costs twice
// the CPU per message, and a refused TCP dial is known at once.
const quicAfter = 250 * time.Millisecond

// rankDials dials TCP at once and QUIC a little later.
func rankDials(addrs []ma.Multiaddr) []network.AddrDelay {
	hasTCP := false
	for _, a := range addrs {
		if _, err := a.ValueForProtocol(ma.P_TCP); err == nil {
			hasTCP = true
		}
	}
	ranked := make([]network.AddrDelay, len(addrs))
	for i, a := range addrs {
		ranked[i].Addr = a
		if _, err := a.ValueForProtocol(ma.P_TCP); err != nil && hasTCP {
			ranked[i].Delay = quicAfter
		}
	}
	return ranked
}

// Limits of the resource manager beside libp2p's, which scale with the machine's
// memory.
const (
	// connsPerIP is for wallets behind one NAT, or a load generator; libp2p's 8 are
	// less than one office. Where there is room for many connections, one address may
	// have a part of them: a mobile network puts thousands behind one.
	connsPerIP, connsPartPerIP = 64, 16
	// submitStreams, syncStreams and helloStreams are streams that others have open
	// to this node, or one for each connection if those are more; the second number is
	// for one peer. A sync may wait for 30 s, and a replica keeps one waiting while it
	// asks for other things.
	submitStreams, submitStreamsPerPeer = 1024, 128
	syncStreams, syncStreamsPerPeer     = 1024, 32
	helloStreams, helloStreamsPerPeer   = 256, 8
	// followStreams stay open, one for each peer but when it comes back.
	followStreams, followStreamsPerPeer = 1024, 4
	// submitMemory, syncMemory and helloMemory bound the frames that a service's open
	// streams hold, those of one peer to a quarter, of hellos to all of it. A frame is
	// let in while less than three fifths are taken: 245 submits or 150 syncs with
	// request and response of the largest size. What a frame is decoded into takes
	// several times as much and is not counted.
	submitMemory = 128 << 20
	syncMemory   = 256 << 20
	helloMemory  = 4 << 20
	followMemory = 128 << 20
	// Successions are few and asked for all the time: nearly all requests and responses are a few bytes.
	successionStreams, successionStreamsPerPeer = 256, 8
	successionMemory                            = 64 << 20
	// A member has one list signed at a time, but does not wait for those who are behind.
	cosignStreams, cosignStreamsPerPeer = 1024, 32
	cosignMemory                        = 32 << 20
	// A wallet offers keys, sends and fetches, with one request at a time for each.
	notesStreams, notesStreamsPerPeer = 1024, 16
	notesMemory                       = 32 << 20

	// streamsPerConn is what a peer has open at once on average: three that stay open, and
	// requests. Yamux counts streamMemory for each from the start, the most that a peer may
	// send before anybody has read it.
	streamsPerConn = 8
	streamMemory   = 256 << 10
)

// Names of the services in the resource manager.
const (
	helloService  = "allegro.hello"
	submitService = "allegro.submit"
	syncService   = "allegro.sync"
	followService = "allegro.follow"

	successionService = "allegro.succession"
	cosignService     = "allegro.cosign"
	notesService      = "allegro.notes"
)

// newResourceManager returns libp2p's automatically scaled limits with room for the
// connections that the connection manager keeps, for members beyond those and for their
// streams, and our own limits for our services.
func newResourceManager(l *Limits, quiet bool) (network.ResourceManager, error) {
	service := func(streams int, memory int64) rcmgr.ResourceLimits {
		return rcmgr.ResourceLimits{
			Streams: rcmgr.LimitVal(streams), StreamsInbound: rcmgr.LimitVal(streams), StreamsOutbound: rcmgr.LimitVal(streams),
			Memory: rcmgr.LimitVal64(memory),
		}
	}
	forAll := func(streams int) int { return max(streams, l.ConnHigh) }
	hello, helloPeer := service(forAll(helloStreams), helloMemory), service(helloStreamsPerPeer, helloMemory)
	submit, submitPeer := service(forAll(submitStreams), submitMemory), service(submitStreamsPerPeer, submitMemory/4)
	syncs, syncPeer := service(forAll(syncStreams), syncMemory), service(syncStreamsPerPeer, syncMemory/4)
	follow, followPeer := service(forAll(followStreams), followMemory), service(followStreamsPerPeer, followMemory/4)
	succession, successionPeer := service(forAll(successionStreams), successionMemory), service(successionStreamsPerPeer, successionMemory/4)
	conns := max(2*l.ConnHigh, 128)
	all := func(conns int) rcmgr.ResourceLimits {
		limits := service(streamsPerConn*conns, int64(streamsPerConn*conns*streamMemory))
		limits.Conns, limits.ConnsInbound, limits.ConnsOutbound, limits.FD = rcmgr.LimitVal(2*conns), rcmgr.LimitVal(conns), rcmgr.LimitVal(conns), rcmgr.LimitVal(2*conns)
		return limits
	}
	limits := rcmgr.PartialLimitConfig{
		System: all(conns),
		// Strangers that shake hands leave room for members.
		Transient:   all(max(conns/4, 64)),
		Service:     map[string]rcmgr.ResourceLimits{helloService: hello, submitService: submit, syncService: syncs, followService: follow, successionService: succession},
		ServicePeer: map[string]rcmgr.ResourceLimits{helloService: helloPeer, submitService: submitPeer, syncService: syncPeer, followService: followPeer, successionService: successionPeer},
		// The scopes of the protocols, which libp2p counts apart, get the same.
		Protocol:     map[protocol.ID]rcmgr.ResourceLimits{helloProtocol: hello, submitProtocol: submit, syncProtocol: syncs, followProtocol: follow, successionProtocol: succession},
		ProtocolPeer: map[protocol.ID]rcmgr.ResourceLimits{helloProtocol: helloPeer, submitProtocol: submitPeer, syncProtocol: syncPeer, followProtocol: followPeer, successionProtocol: successionPeer},
	}
	cosign, cosignPeer := service(forAll(cosignStreams), cosignMemory), service(cosignStreamsPerPeer, cosignMemory/4)
	limits.Service[cosignService], limits.ServicePeer[cosignService] = cosign, cosignPeer
	limits.Protocol[cosignProtocol], limits.ProtocolPeer[cosignProtocol] = cosign, cosignPeer
	notes, notesPeer := service(forAll(notesStreams), notesMemory), service(notesStreamsPerPeer, notesMemory/4)
	limits.Service[notesService], limits.ServicePeer[notesService] = notes, notesPeer
	limits.Protocol[notesProtocol], limits.ProtocolPeer[notesProtocol] = notes, notesPeer
	// Each peer is identified, pings, and has a gossip stream in both directions.
	each := service(conns, int64(2*conns*streamMemory))
	each.Streams *= 2
	limits.Service[identify.ServiceName], limits.Service[ping.ServiceName] = each, each
	for _, id := range append([]protocol.ID{identify.ID, identify.IDPush, ping.ID}, gossipProtocols...) {
		limits.Protocol[id] = each
	}
	perIP := max(connsPerIP, l.ConnHigh/connsPartPerIP)
	opts := []rcmgr.Option{
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: perIP}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: perIP}}),
		rcmgr.WithConnRateLimiters(connRateLimiter(perIP)),
	}
	if quiet {
		opts = append(opts, rcmgr.WithMetricsDisabled())
	}
	return rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(limits.Build(autoScaled())), opts...)
}

// connRateLimiter bounds how fast one address may connect: all that it may have at once, and as
// many again within a minute. Loopback is free.
func connRateLimiter(perIP int) *connrate.Limiter {
	limit := connrate.Limit{RPS: float64(perIP) / 60, Burst: perIP}
	return &connrate.Limiter{
		NetworkPrefixLimits: []connrate.PrefixLimit{
			{Prefix: netip.MustParsePrefix("127.0.0.0/8")},
			{Prefix: netip.MustParsePrefix("::1/128")},
		},
		SubnetRateLimiter: connrate.SubnetLimiter{
			IPv4SubnetLimits: []connrate.SubnetLimit{{PrefixLength: 32, Limit: limit}},
			IPv6SubnetLimits: []connrate.SubnetLimit{{PrefixLength: 56, Limit: limit}},
			GracePeriod:      time.Minute,
		},
	}
}

// multiaddrs parses addresses that have been checked.
func multiaddrs(texts []string) ([]ma.Multiaddr, error) {
	addrs := make([]ma.Multiaddr, len(texts))
	for i, s := range texts {
		a, err := ma.NewMultiaddr(s)
		if err != nil {
			return nil, fmt.Errorf("address %q: %w", s, err)
		}
		addrs[i] = a
	}
	return addrs, nil
}

// protectTag marks connections that the connection manager never closes.
const protectTag = "allegro"

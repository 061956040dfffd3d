// Package transport builds a node's libp2p host: its transports, including those for browsers, its addresses, and its
// limits on connections and streams.
package transport

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	logging "github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/gologshim"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
)

var log = logging.Logger("allegro/p2p")

// shareLog routes the logs of libp2p and pubsub through go-log, so that one set of log levels applies to all.
var shareLog = sync.OnceFunc(func() { gologshim.SetDefaultHandler(logging.SlogHandler()) })

// Config describes a host. Fields without a comment are copies of the fields of p2p.Config and p2p.Limits.
type Config struct {
	Key                         crypto.PrivKey // transport key
	UserAgent                   string         // sent by libp2p's identify protocol
	Announce                    []string
	Browser                     bool
	Certificate, CertificateKey string
	Transport                   []libp2p.Option
	Registerer                  prometheus.Registerer
	ConnLow, ConnHigh           int
	ConnGrace                   time.Duration
	Refused                     prometheus.Counter // counts connections refused at the limit
	Guard                       *quota.Guard       // NewHost sets its Peers
}

// NewHost returns a host that does not listen yet. A peer that connected before pubsub and the stream handlers exist
// would discover them only by identify push, which is rate limited. Addresses come only from configuration: there is no
// relay, NAT traversal or discovery.
func NewHost(cfg *Config) (host.Host, error) {
	shareLog()
	opts := []libp2p.Option{
		libp2p.Identity(cfg.Key),
		libp2p.UserAgent(cfg.UserAgent),
		libp2p.NoListenAddrs,
		libp2p.Security(noise.ID, noise.New),
		libp2p.Muxer(yamux.ID, yamux.DefaultTransport),
		libp2p.SwarmOpts(swarm.WithDialRanker(RankDials)),
		libp2p.Ping(true),
		libp2p.DisableRelay(),
		libp2p.ForceReachabilityPublic(), // disables AutoNAT probing
		libp2p.DisableIdentifyAddressDiscovery(),
		// An offline validator is redialed indefinitely. Those failures do not mean that UDP or IPv6 is blocked.
		libp2p.UDPBlackHoleSuccessCounter(nil),
		libp2p.IPv6BlackHoleSuccessCounter(nil),
	}
	if len(cfg.Announce) > 0 {
		announced, err := Multiaddrs(cfg.Announce)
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
		// With SO_REUSEPORT, two nodes could share a port and each get half of the connections.
		opts = append(opts, libp2p.Transport(tcp.NewTCPTransport, tcp.DisableReuseport()), libp2p.Transport(quic.NewTransport))
	}
	basic, err := connmgr.NewConnManager(cfg.ConnLow, cfg.ConnHigh, connmgr.WithGracePeriod(cfg.ConnGrace))
	if err != nil {
		return nil, fmt.Errorf("p2p: connection manager: %w", err)
	}
	manager := &slots{BasicConnMgr: basic, guard: cfg.Guard, refused: cfg.Refused, reserved: make(map[peer.ID]struct{})}
	resources, err := NewResourceManager(cfg.ConnHigh, cfg.Registerer == nil)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("p2p: resource manager: %w", err), manager.Close())
	}
	resources = newShares(resources, cfg.Guard, cfg.ConnHigh)
	h, err := libp2p.New(append(opts, libp2p.ConnectionManager(manager), libp2p.ConnectionGater(manager), libp2p.ResourceManager(resources))...)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("p2p: building host: %w", err), manager.Close(), resources.Close())
	}
	cfg.Guard.Peers = hostPeers{h}
	return h, nil
}

// QUICDelay is TCP's head start if a peer offers both transports. QUIC costs twice the CPU per message, and a refused
// TCP dial fails immediately.
const QUICDelay = 250 * time.Millisecond

// RankDials dials TCP immediately and QUIC after QUICDelay.
func RankDials(addrs []ma.Multiaddr) []network.AddrDelay {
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
			ranked[i].Delay = QUICDelay
		}
	}
	return ranked
}

// ProtectTag marks the connections that the connection manager never closes.
const ProtectTag = "allegro"

// Listen opens all given addresses, and then those for browsers, which share ports that the system may have chosen.
func Listen(h host.Host, texts []string, browser, withTLS bool) error {
	addrs, err := Multiaddrs(texts)
	if err != nil {
		return fmt.Errorf("p2p: listen %w", err)
	}
	for _, a := range addrs {
		if err := h.Network().Listen(a); err != nil {
			return fmt.Errorf("p2p: listening on %s: %w: stop the program that uses the port, or choose another port", a, err)
		}
	}
	if browser {
		for _, a := range h.Network().ListenAddresses() {
			for _, b := range forBrowser(a, withTLS) {
				if err := h.Network().Listen(b); err != nil {
					return fmt.Errorf("p2p: listening for browsers on %s: %w: choose another port, or set p2p.browser to false", b, err)
				}
			}
		}
	}
	return nil
}

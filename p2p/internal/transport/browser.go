package transport

import (
	"crypto/tls"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/libp2p/go-libp2p/p2p/transport/tcpreuse"
	webrtc "github.com/libp2p/go-libp2p/p2p/transport/webrtc"
	"github.com/libp2p/go-libp2p/p2p/transport/websocket"
	ma "github.com/multiformats/go-multiaddr"
)

// Browsers cannot open TCP or QUIC connections. They can dial WebSocket, and WebRTC without a signalling server
// (webrtc-direct), whose address contains the hash of a self-signed certificate. libp2p derives that certificate from
// the transport key, so the address stays valid across restarts. A page served over HTTPS can dial WebSocket only over
// TLS, which requires a certificate or a proxy that has one.

// forBrowser returns the browser addresses that share a port with a: WebSocket for TCP (also over TLS if withTLS is
// set), and WebRTC for QUIC.
func forBrowser(a ma.Multiaddr, withTLS bool) []ma.Multiaddr {
	if Name(a) == transportTCP {
		all := []ma.Multiaddr{a.Encapsulate(ma.StringCast("/" + transportWS))}
		if withTLS {
			all = append(all, a.Encapsulate(ma.StringCast("/tls/"+transportWS)))
		}
		return all
	}
	udp, _ := ma.SplitFunc(a, func(c ma.Component) bool { return c.Protocol().Code == ma.P_QUIC_V1 })
	return []ma.Multiaddr{udp.Encapsulate(ma.StringCast("/" + transportWebRTC))}
}

// IsForBrowser reports whether an address uses WebSocket or WebRTC.
func IsForBrowser(a ma.Multiaddr) bool {
	t := Name(a)
	return t == transportWS || t == transportWebRTC
}

// baseAddr is the inverse of [forBrowser]. It returns a unchanged if it is not a browser address, and false if a has
// trailing components that neither forBrowser nor libp2p adds.
func baseAddr(a ma.Multiaddr) (ma.Multiaddr, bool) {
	port, rest := ma.SplitFunc(a, func(c ma.Component) bool {
		return c.Protocol().Code == ma.P_WS || c.Protocol().Code == ma.P_WEBRTC_DIRECT
	})
	if len(rest) == 0 {
		return a, true
	}
	if rest[0].Protocol().Code == ma.P_WS {
		if plain, last := ma.SplitLast(port); last != nil && last.Protocol().Code == ma.P_TLS {
			port = plain
		}
		return port, len(rest) == 1
	}
	for _, c := range rest[1:] {
		if c.Protocol().Code != ma.P_CERTHASH {
			return nil, false
		}
	}
	return port.Encapsulate(ma.StringCast("/" + transportQUIC)), true
}

// withBrowser returns addrs with the browser addresses of each. A proxy's address is already a browser address.
func withBrowser(addrs []ma.Multiaddr, withTLS bool) []ma.Multiaddr {
	out := make([]ma.Multiaddr, 0, 3*len(addrs))
	for _, a := range addrs {
		if out = append(out, a); !IsForBrowser(a) {
			out = append(out, forBrowser(a, withTLS)...)
		}
	}
	return out
}

// browserTransports returns TCP, WebSocket on the TCP ports, and WebRTC on the QUIC ports. SO_REUSEPORT is disabled so
// that two nodes cannot share a port. c may be nil.
func browserTransports(c *certificate) []libp2p.Option {
	var secure []websocket.Option
	if c != nil {
		secure = append(secure, websocket.WithTLSConfig(&tls.Config{GetCertificate: c.get, MinVersion: tls.VersionTLS12}))
	}
	var shared *tcpreuse.ConnMgr // libp2p calls the constructors sequentially, so this needs no lock
	sharedTCP := func(u transport.Upgrader) *tcpreuse.ConnMgr {
		if shared == nil {
			shared = tcpreuse.NewConnMgr(false, u)
		}
		return shared
	}
	return []libp2p.Option{
		libp2p.Transport(func(u transport.Upgrader, r network.ResourceManager) (*tcp.TcpTransport, error) {
			return tcp.NewTCPTransport(u, r, sharedTCP(u), tcp.DisableReuseport())
		}),
		libp2p.Transport(func(u transport.Upgrader, r network.ResourceManager) (*inboundWS, error) {
			t, err := websocket.New(u, r, sharedTCP(u), secure...)
			return &inboundWS{t}, err
		}),
		libp2p.Transport(func(k crypto.PrivKey, g connmgr.ConnectionGater, r network.ResourceManager, udp webrtc.ListenUDPFn) (*inboundWebRTC, error) {
			t, err := webrtc.New(k, nil, g, r, udp)
			return &inboundWebRTC{t}, err
		}),
	}
}

// inboundWS only accepts WebSocket connections. The node itself dials TCP.
type inboundWS struct{ *websocket.WebsocketTransport }

func (*inboundWS) CanDial(ma.Multiaddr) bool { return false }

// inboundWebRTC only accepts WebRTC connections. The node itself dials QUIC.
type inboundWebRTC struct{ *webrtc.WebRTCTransport }

func (*inboundWebRTC) CanDial(ma.Multiaddr) bool { return false }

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

// A browser can open neither TCP nor QUIC connections of its own. It can dial
// WebSocket, and WebRTC without a signalling server (webrtc-direct), whose
// self-signed certificate its address names by hash. libp2p derives that from the
// transport key, so that such an address stays valid over restarts. A page that came over
// https can dial WebSocket over TLS alone, for which the operator needs a certificate, or a
// proxy that has one.

// forBrowser returns the addresses on the same port at which a browser reaches a node
// that other peers reach at a: WebSocket beside TCP, also over TLS if the node has a
// certificate, and WebRTC beside QUIC.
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

// isForBrowser reports whether an address is one of [forBrowser], with the hashes of
// certificates behind it or not.
func IsForBrowser(a ma.Multiaddr) bool {
	t := Name(a)
	return t == transportWS || t == transportWebRTC
}

// plainOf returns the address that [forBrowser] made into a, or a itself if that is not
// for browsers. It returns false if a goes on behind what forBrowser and libp2p put there.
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

// withBrowser returns addresses, and with each those for browsers. An address of a proxy is for
// them alone.
func withBrowser(addrs []ma.Multiaddr, withTLS bool) []ma.Multiaddr {
	out := make([]ma.Multiaddr, 0, 3*len(addrs))
	for _, a := range addrs {
		if out = append(out, a); !IsForBrowser(a) {
			out = append(out, forBrowser(a, withTLS)...)
		}
	}
	return out
}

// browserTransports are TCP, with whose ports WebSocket shares, and WebRTC, which
// shares those of QUIC. With SO_REUSEPORT, two nodes would share a port too. c may be nil.
func browserTransports(c *certificate) []libp2p.Option {
	var secure []websocket.Option
	if c != nil {
		secure = append(secure, websocket.WithTLSConfig(&tls.Config{GetCertificate: c.get, MinVersion: tls.VersionTLS12}))
	}
	var shared *tcpreuse.ConnMgr // one for both; libp2p calls the constructors one after the other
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

// listenWS is WebSocket for those who dial this node, which itself dials TCP.
type inboundWS struct{ *websocket.WebsocketTransport }

// CanDial implements [transport.Transport].
func (*inboundWS) CanDial(ma.Multiaddr) bool { return false }

// listenWebRTC is WebRTC for those who dial this node, which itself dials QUIC.
type inboundWebRTC struct{ *webrtc.WebRTCTransport }

// CanDial implements [transport.Transport].
func (*inboundWebRTC) CanDial(ma.Multiaddr) bool { return false }

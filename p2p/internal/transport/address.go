package transport

import (
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/address"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Transport names as they appear in multiaddrs.
const (
	transportTCP    = "tcp"
	transportQUIC   = "quic-v1"
	transportWS     = "ws"
	transportWebRTC = "webrtc-direct"
)

// Name returns the name of an address's transport.
func Name(a ma.Multiaddr) string {
	for _, name := range []struct {
		code int
		name string
	}{{ma.P_WEBRTC_DIRECT, transportWebRTC}, {ma.P_QUIC_V1, transportQUIC}, {ma.P_WS, transportWS}} {
		if _, err := a.ValueForProtocol(name.code); err == nil {
			return name.name
		}
	}
	return transportTCP
}

// Dialable returns the addresses from a hello that a peer or a browser can dial. It accepts loopback and private
// addresses only if the remote address is of the same kind.
func Dialable(raw [][]byte, remote ma.Multiaddr) []ma.Multiaddr {
	var out []ma.Multiaddr
	for _, b := range raw {
		a, err := ma.NewMultiaddrBytes(b)
		if err != nil {
			continue
		}
		plain, ok := baseAddr(a)
		if !ok {
			continue
		}
		if _, err := address.ParseAnnounce(plain.String()); err != nil {
			continue
		}
		if manet.IsIPLoopback(a) && !manet.IsIPLoopback(remote) || manet.IsPrivateAddr(a) && manet.IsPublicAddr(remote) {
			continue
		}
		out = append(out, a)
	}
	return out
}

// Texts formats addresses.
func Texts(addrs []ma.Multiaddr) []string {
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i] = a.String()
	}
	return out
}

// Multiaddrs parses addresses.
func Multiaddrs(texts []string) ([]ma.Multiaddr, error) {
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

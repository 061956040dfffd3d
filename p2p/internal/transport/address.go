package transport

import (
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/address"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Names of the transports, as multiaddrs have them.
const (
	transportTCP    = "tcp"
	transportQUIC   = "quic-v1"
	transportWS     = "ws"
	transportWebRTC = "webrtc-direct"
)

// transportOf names the transport of an address.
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

// toldAddrs returns the addresses of a hello that somebody may dial: peers those for TCP
// and QUIC, browsers the others; loopback or private ones only from a peer that is
// itself there.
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

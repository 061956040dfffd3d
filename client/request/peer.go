package request

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/address"
)

const (
	// maxPeer bounds a multiaddr in a request, in bytes, so that MaxPeers of them fit.
	maxPeer = 256
	// peerIDPrefix starts the 38-byte peer id of an Ed25519 key, the only kind that peers use. The id is an identity
	// multihash of the key in libp2p's protobuf encoding.
	peerIDPrefix = "\x00\x24\x08\x01\x12\x20"
	peerIDLength = 38
)

// parsePeer parses a multiaddr, which must be dialable and in canonical form.
func parsePeer(text string) (address.Peer, error) {
	if len(text) > maxPeer {
		return address.Peer{}, fmt.Errorf("peer has %d bytes: it must be at most %d", len(text), maxPeer)
	}
	peer, err := address.ParsePeer(text)
	if err != nil {
		return peer, fmt.Errorf("peer: %w", err)
	}
	if peer.String() != text || len(peer.ID) != peerIDLength || !strings.HasPrefix(peer.ID, peerIDPrefix) {
		return peer, fmt.Errorf("peer %s: expected a peer id like 12D3KooW…", text)
	}
	parts := strings.Split(peer.Addr, "/")
	if err := checkHost(parts[1], parts[2]); err != nil {
		return peer, fmt.Errorf("peer %s: %w", text, err)
	}
	if !canonicalDigits(parts[4]) {
		return peer, fmt.Errorf("peer %s: port %s has leading zeros", text, parts[4])
	}
	return peer, nil
}

// checkHost refuses a host that is not in canonical form.
func checkHost(protocol, host string) error {
	if strings.HasPrefix(protocol, "dns") {
		if strings.Trim(host, "abcdefghijklmnopqrstuvwxyz0123456789-.") != "" {
			return errors.New("expected a host name of lower-case letters, digits, hyphens and dots")
		}
		return nil
	}
	addr, err := netip.ParseAddr(host)
	switch {
	case err != nil:
		return err
	case addr.Is4In6():
		return fmt.Errorf("expected /ip4/%s", addr.Unmap())
	case addr.String() != host:
		return fmt.Errorf("expected /%s/%s", protocol, addr)
	}
	return nil
}

// ChoosePeers selects the multiaddrs for a request: the first non-loopback address of each peer, for up to [MaxPeers]
// peers. It uses loopback addresses only if there are no others, and skips addresses that a request cannot contain.
func ChoosePeers(addrs []string) []string {
	var remote, loopback []address.Peer
	for _, text := range addrs {
		peer, err := parsePeer(text)
		if err != nil {
			continue
		}
		list := &remote
		if peer.Loopback() {
			list = &loopback
		}
		if !slices.ContainsFunc(*list, func(other address.Peer) bool { return other.ID == peer.ID }) {
			*list = append(*list, peer)
		}
	}
	if len(remote) == 0 {
		remote = loopback
	}
	var chosen []string
	for _, peer := range remote[:min(len(remote), MaxPeers)] {
		chosen = append(chosen, peer.String())
	}
	return chosen
}

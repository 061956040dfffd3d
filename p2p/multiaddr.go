package p2p

import (
	"slices"

	"github.com/allegro-p2p/allegro/p2p/address"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	ma "github.com/multiformats/go-multiaddr"
)

// PeerAddr is a peer and where to dial it.
type PeerAddr struct {
	ID   PeerID
	Addr string // multiaddr without /p2p/
}

// String returns the multiaddr with /p2p/.
func (a PeerAddr) String() string { return a.Addr + "/p2p/" + a.ID.String() }

// Loopback reports whether only this machine can dial the address.
func (a PeerAddr) Loopback() bool { return address.Peer{Addr: a.Addr}.Loopback() }

// ParseListen is [address.ParseListen].
func ParseListen(s string) (string, error) { return address.ParseListen(s) }

// ParsePeer is [address.ParsePeer].
func ParsePeer(s string) (PeerAddr, error) {
	a, err := address.ParsePeer(s)
	return PeerAddr{PeerID(a.ID), a.Addr}, err
}

// ParseAnnounce is [address.ParseAnnounce].
func ParseAnnounce(s string) (string, error) { return address.ParseAnnounce(s) }

// Endpoint is [address.Endpoint].
func Endpoint(addr string) (network, hostport string, err error) { return address.Endpoint(addr) }

// ForPeers returns the addresses without those that only browsers dial, which follow
// from the others and stand in no network file.
func ForPeers(addrs []string) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(s string) bool {
		a, err := ma.NewMultiaddr(s)
		return err == nil && transport.IsForBrowser(a)
	})
}

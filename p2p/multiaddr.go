package p2p

import (
	"slices"

	"github.com/allegro-p2p/allegro/p2p/address"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	ma "github.com/multiformats/go-multiaddr"
)

// PeerAddr is a peer's id and one of its addresses.
type PeerAddr struct {
	ID   PeerID
	Addr string // multiaddr without /p2p/
}

// String returns the multiaddr with /p2p/.
func (a PeerAddr) String() string { return a.Addr + "/p2p/" + a.ID.String() }

// Loopback reports whether only this machine can dial the address.
func (a PeerAddr) Loopback() bool { return address.Peer{Addr: a.Addr}.Loopback() }

// ParseListen calls [address.ParseListen].
func ParseListen(s string) (string, error) { return address.ParseListen(s) }

// ParsePeer calls [address.ParsePeer].
func ParsePeer(s string) (PeerAddr, error) {
	a, err := address.ParsePeer(s)
	return PeerAddr{PeerID(a.ID), a.Addr}, err
}

// ParseAnnounce calls [address.ParseAnnounce].
func ParseAnnounce(s string) (string, error) { return address.ParseAnnounce(s) }

// Endpoint calls [address.Endpoint].
func Endpoint(addr string) (network, hostport string, err error) { return address.Endpoint(addr) }

// ForPeers returns addrs without the addresses that only browsers dial. Those are derived from the others and are not
// listed in network files.
func ForPeers(addrs []string) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(s string) bool {
		a, err := ma.NewMultiaddr(s)
		return err == nil && transport.IsForBrowser(a)
	})
}

package httpkit

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/internal/fair"
)

// proxies lists the networks whose X-Forwarded-For header is trusted.
type proxies []netip.Prefix

func (p proxies) contain(address netip.Addr) bool {
	return slices.ContainsFunc(p, func(network netip.Prefix) bool { return network.Contains(address) })
}

// sourceOf returns the source of a request. Each proxy appends the address of its caller to X-Forwarded-For, so the last
// address that is not a trusted proxy's is the client's. Earlier entries can be forged.
func (p proxies) sourceOf(r *http.Request) fair.Source {
	address := parseAddress(r.RemoteAddr)
	if p.contain(address) {
		for _, entry := range slices.Backward(strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")) {
			caller := parseAddress(strings.TrimSpace(entry))
			if !caller.IsValid() || !p.contain(address) {
				break
			}
			address = caller
		}
	}
	return fair.SourceOf(address)
}

// parseAddress returns the IP address in a text with or without a port, or the zero address.
func parseAddress(text string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().Unmap()
	}
	address, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Addr{}
	}
	return address.Unmap()
}

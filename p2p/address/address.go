// Package address parses multiaddrs from user input. Its errors suggest corrections.
package address

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Peer is a peer's id and one of its addresses.
type Peer struct {
	ID   string // binary
	Addr string // multiaddr without /p2p/
	name string // ID in text form
}

// String returns the multiaddr with /p2p/.
func (a Peer) String() string { return a.Addr + "/p2p/" + a.name }

// Loopback reports whether only this machine can dial the address.
func (a Peer) Loopback() bool {
	parts := strings.Split(a.Addr, "/")
	if len(parts) < 3 {
		return false
	}
	ip, err := netip.ParseAddr(parts[2])
	return parts[2] == "localhost" || err == nil && ip.IsLoopback()
}

// ParseListen validates an address to listen on: /ip4/ADDR/tcp/PORT or /ip4/ADDR/udp/PORT/quic-v1, or the same with
// ip6. Port 0 lets the system choose. The error names the invalid part and suggests a correction.
func ParseListen(s string) (string, error) {
	a, err := parseAddr(s, addrForm{})
	return a.Addr, err
}

// ParsePeer validates the address of a peer to dial. It has the format of [ParseListen], optionally with a dns4, dns6
// or dns name as the host, followed by /p2p/ and the peer's id.
func ParsePeer(s string) (Peer, error) {
	return parseAddr(s, addrForm{peer: true, dial: true})
}

// ParseAnnounce validates an address to advertise. It has the format of [ParsePeer] without the peer id, or is
// /dns4/NAME/tcp/PORT/tls/ws for a proxy that forwards browsers' WebSocket connections to the peer.
func ParseAnnounce(s string) (string, error) {
	a, err := parseAddr(s, addrForm{dial: true, proxy: true})
	return a.Addr, err
}

// Endpoint returns the network ("tcp" or "udp") and the HOST:PORT of an address that this package accepts.
func Endpoint(addr string) (network, hostport string, err error) {
	m, err := ma.NewMultiaddr(addr)
	if err != nil {
		return "", "", fmt.Errorf("address %q: %w", addr, err)
	}
	network, hostport, err = manet.DialArgs(m)
	if err != nil {
		return "", "", fmt.Errorf("address %q: %w", addr, err)
	}
	return strings.TrimRight(network, "46"), hostport, nil
}

// addrForm selects the accepted addresses.
type addrForm struct {
	peer  bool // ends in /p2p/ID
	dial  bool // will be dialed: host names are allowed, port 0 and wildcards are not
	proxy bool // may be WebSocket over TLS
}

func (f addrForm) example() string {
	if f.peer {
		return "/ip4/127.0.0.1/tcp/4001/p2p/12D3KooW…"
	}
	return "/ip4/127.0.0.1/tcp/4001"
}

// addrParser reads the slash-separated parts of a multiaddr.
type addrParser struct {
	text  string
	form  addrForm
	parts []string
	at    int
}

func parseAddr(s string, form addrForm) (Peer, error) {
	p := &addrParser{text: s, form: form}
	a, err := p.parse()
	if err != nil {
		return Peer{}, fmt.Errorf("address %q: %w", s, err)
	}
	return a, nil
}

func (p *addrParser) parse() (Peer, error) {
	if err := p.split(); err != nil {
		return Peer{}, err
	}
	if err := p.host(); err != nil {
		return Peer{}, err
	}
	if err := p.transport(); err != nil {
		return Peer{}, err
	}
	addr := "/" + strings.Join(p.parts[:p.at], "/")
	id, name, err := p.peer()
	if err != nil {
		return Peer{}, err
	}
	if rest := p.rest(); rest != "" {
		return Peer{}, fmt.Errorf("unexpected %s at the end: remove it", rest)
	}
	if _, err := ma.NewMultiaddr(addr); err != nil {
		return Peer{}, fmt.Errorf("%w: expected an address like %s", err, p.form.example())
	}
	return Peer{id, addr, name}, nil
}

func (p *addrParser) split() error {
	switch {
	case p.text == "":
		return fmt.Errorf("is empty: expected an address like %s", p.form.example())
	case !strings.HasPrefix(p.text, "/"):
		if ap, err := netip.ParseAddrPort(p.text); err == nil {
			return fmt.Errorf("is not a multiaddr: did you mean /%s/%s/tcp/%d?", family(ap.Addr()), ap.Addr(), ap.Port())
		}
		return fmt.Errorf("does not start with a slash: expected an address like %s", p.form.example())
	case strings.Trim(p.text, "/") == "":
		return fmt.Errorf("contains only slashes: expected an address like %s", p.form.example())
	case strings.HasSuffix(p.text, "/"):
		return fmt.Errorf("ends in a slash: did you mean %s?", strings.TrimRight(p.text, "/"))
	}
	p.parts = strings.Split(p.text[1:], "/")
	return nil
}

// next consumes and returns the next part, or "" at the end.
func (p *addrParser) next() string {
	if p.at == len(p.parts) {
		return ""
	}
	p.at++
	return p.parts[p.at-1]
}

// peek returns the next part, or "" at the end.
func (p *addrParser) peek() string {
	if p.at == len(p.parts) {
		return ""
	}
	return p.parts[p.at]
}

// rest returns the unread text.
func (p *addrParser) rest() string {
	if p.at == len(p.parts) {
		return ""
	}
	return "/" + strings.Join(p.parts[p.at:], "/")
}

// with returns the whole address with parts inserted before the last back parts that were read.
func (p *addrParser) with(back int, insert ...string) string {
	parts := append([]string(nil), p.parts[:p.at-back]...)
	parts = append(append(parts, insert...), p.parts[p.at-back:]...)
	return "/" + strings.Join(parts, "/")
}

// replaced returns the whole address with the back-th last part that was read replaced.
func (p *addrParser) replaced(back int, part string) string {
	parts := append([]string(nil), p.parts...)
	parts[p.at-back] = part
	return "/" + strings.Join(parts, "/")
}

// host reads /ip4/ADDR, /ip6/ADDR or, in an address to dial, /dns…/NAME.
func (p *addrParser) host() error {
	switch proto := p.next(); proto {
	case "ip4", "ip6":
		return p.ip(proto)
	case "dns", "dns4", "dns6":
		name := p.next()
		switch {
		case !p.form.dial:
			return fmt.Errorf("cannot listen on a host name: use /ip4/0.0.0.0 or one of this host's addresses")
		case name == "":
			return fmt.Errorf("%s requires a host name: expected /%s/example.org/tcp/4001", proto, proto)
		}
		return nil
	case "dnsaddr":
		return fmt.Errorf("dnsaddr is not supported: use dns4 or dns6 with a port")
	default:
		if a, err := netip.ParseAddr(proto); err == nil {
			return fmt.Errorf("%s is not a protocol: did you mean %s?", proto, p.with(1, family(a)))
		}
		return fmt.Errorf("%q is not a valid first protocol: expected an address like %s", proto, p.form.example())
	}
}

// ip reads the address after ip4 or ip6.
func (p *addrParser) ip(proto string) error {
	text := p.next()
	a, err := netip.ParseAddr(text)
	switch {
	case text == "":
		return fmt.Errorf("%s requires an address: expected an address like %s", proto, p.form.example())
	case err != nil && p.form.dial && looksLikeName(text):
		return fmt.Errorf("%s is not an %s address: did you mean %s?", text, proto, p.replaced(2, "dns4"))
	case err != nil || a.Zone() != "":
		return fmt.Errorf("%s is not an %s address", text, proto)
	case family(a) != proto:
		return fmt.Errorf("%s is an %s address: did you mean %s?", text, family(a), p.replaced(2, family(a)))
	case p.form.dial && a.IsUnspecified():
		return fmt.Errorf("%s is a wildcard and cannot be dialed: use one of the peer's addresses", text)
	}
	return nil
}

// transport reads /tcp/PORT or /udp/PORT/quic-v1.
func (p *addrParser) transport() error {
	proto := p.next()
	switch proto {
	case "tcp", "udp":
	case "":
		return fmt.Errorf("has no transport: did you mean %s/tcp/4001?", p.text)
	default:
		if _, err := strconv.Atoi(proto); err == nil {
			return fmt.Errorf("%s is not a protocol: did you mean %s?", proto, p.with(1, "tcp"))
		}
		return fmt.Errorf("transport %q is not supported: use tcp/PORT or udp/PORT/quic-v1", proto)
	}
	if err := p.port(proto); err != nil {
		return err
	}
	if proto == "udp" {
		switch next := p.peek(); next {
		case "quic-v1":
			p.next()
		case "quic":
			p.next()
			return fmt.Errorf("quic is an obsolete draft version: did you mean %s?", p.replaced(1, "quic-v1"))
		case "webrtc-direct":
			return errForBrowsers(next)
		default:
			return fmt.Errorf("udp requires a transport on top: did you mean %s?", p.with(0, "quic-v1"))
		}
	}
	switch next := p.peek(); next {
	case "tls":
		if p.form.proxy && strings.HasPrefix(p.rest()+"/", "/tls/ws/") {
			p.at += 2
			return nil
		}
		return fmt.Errorf("transport tls is not supported: use tcp/PORT or udp/PORT/quic-v1, or announce tcp/PORT/tls/ws of a proxy for browsers")
	case "ws":
		return errForBrowsers(next)
	case "wss", "webtransport", "p2p-circuit":
		return fmt.Errorf("transport %s is not supported: use tcp/PORT or udp/PORT/quic-v1", next)
	}
	return nil
}

func errForBrowsers(transport string) error {
	return fmt.Errorf("transport %s is for browsers and needs no address of its own: with p2p.browser = true a peer listens for browsers on its tcp and quic-v1 ports", transport)
}

// port reads the number after tcp or udp.
func (p *addrParser) port(proto string) error {
	text := p.next()
	n, err := strconv.ParseUint(text, 10, 64)
	switch {
	case text == "":
		return fmt.Errorf("%s requires a port: did you mean %s/4001?", proto, p.text)
	case err != nil:
		return fmt.Errorf("%s is not a port: expected a number from 1 to 65535", text)
	case n > 65535:
		return fmt.Errorf("port %s is above 65535", text)
	case n == 0 && p.form.dial:
		return fmt.Errorf("port 0 cannot be dialed: use the port that the peer listens on")
	}
	return nil
}

// peer reads /p2p/ID if the form requires it, and returns the id in binary and text form.
func (p *addrParser) peer() (id, name string, err error) {
	proto := p.peek()
	switch {
	case proto == "ipfs":
		p.next()
		return "", "", fmt.Errorf("ipfs is the old name of p2p: did you mean %s?", p.replaced(1, "p2p"))
	case p.form.peer && proto != "p2p":
		if proto != "" {
			return "", "", fmt.Errorf("%s is in place of the peer id: expected /p2p/12D3KooW… after the transport", p.rest())
		}
		return "", "", fmt.Errorf("has no peer id: append /p2p/ and the id that `allegro id` prints on that peer")
	case !p.form.peer && proto == "p2p":
		return "", "", fmt.Errorf("unexpected %s: the peer id is derived from the key file", p.rest())
	case !p.form.peer:
		return "", "", nil
	}
	p.next()
	text := p.next()
	if text == "" {
		return "", "", fmt.Errorf("p2p requires a peer id: append the id that `allegro id` prints on that peer")
	}
	read, err := ma.NewComponent("p2p", text)
	if err != nil {
		return "", "", fmt.Errorf("%s is not a peer id: expected one like 12D3KooW…, as printed by `allegro id`", text)
	}
	if p.peek() == "p2p-circuit" {
		return "", "", fmt.Errorf("relays are not supported: dial the peer directly")
	}
	return string(read.RawValue()), read.Value(), nil
}

// family returns the multiaddr protocol of an IP address.
func family(a netip.Addr) string {
	if a.Is4() {
		return "ip4"
	}
	return "ip6"
}

// looksLikeName reports whether s is more likely a host name than a mistyped IP address.
func looksLikeName(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r >= 'g' && r <= 'z' || r >= 'G' && r <= 'Z' }) && !strings.Contains(s, ":")
}

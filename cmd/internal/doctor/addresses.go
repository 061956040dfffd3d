package doctor

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
)

// dialTimeout limits one connection attempt.
const dialTimeout = 2 * time.Second

// AddressState is the result of testing one listen address.
type AddressState struct {
	Text    string // from the config or the running peer
	Setting string // config key
	Tried   bool   // false if it cannot be tested from here
	Err     error  // from listening or, if the peer is running, from connecting
}

// AddressesState holds the test results for all of a peer's addresses.
type AddressesState struct {
	Running   bool
	Validator bool
	Announced bool // the peer advertises p2p.announce
	All       []AddressState
}

// measureAddresses tries to listen on the addresses of a stopped peer, or to connect to those of a running one.
func (e *examination) measureAddresses() AddressesState {
	cfg := e.home.Config()
	s := AddressesState{Running: e.Running != nil, Validator: cfg.Node.Role == p2p.RoleValidator, Announced: len(cfg.P2P.Announce) > 0}
	try := e.listen
	listen, metrics, page := cfg.P2P.Listen, cfg.Metrics.Listen, ""
	if cfg.Node.Role == p2p.RoleAggregator {
		page = cfg.Aggregator.Listen
	}
	walletAPI := ""
	if cfg.ServesAPI() {
		walletAPI = cfg.API.Listen
	}
	if s.Running {
		self := &e.Running.Self
		walletAPI = hostOf(&self.Running.APIURL)
		try, listen, metrics, page = e.reach, self.Addresses, hostOf(self.Running.Metrics), hostOf(self.Running.HTTP)
	}
	for _, a := range listen {
		network, hostport, err := p2p.Endpoint(a)
		state := AddressState{Text: a, Setting: "p2p.listen", Tried: true, Err: err}
		if err == nil {
			state.Tried, state.Err = try(network, hostport)
		}
		s.All = append(s.All, state)
	}
	for _, a := range []AddressState{{Text: metrics, Setting: "metrics.listen"}, {Text: page, Setting: "aggregator.listen"}, {Text: walletAPI, Setting: "api.listen"}} {
		if a.Text != "" {
			a.Tried, a.Err = try("tcp", a.Text)
			s.All = append(s.All, a)
		}
	}
	return s
}

// hostOf returns the HOST:PORT of an optional URL.
func hostOf(u *string) string {
	if u == nil {
		return ""
	}
	parsed, err := url.Parse(*u)
	if err != nil {
		return ""
	}
	return parsed.Host
}

// listen opens and closes a listener.
func (e *examination) listen(network, hostport string) (tried bool, err error) {
	if network == "udp" {
		c, err := new(net.ListenConfig).ListenPacket(e.ctx, network, hostport)
		if err != nil {
			return true, err
		}
		return true, c.Close()
	}
	l, err := new(net.ListenConfig).Listen(e.ctx, network, hostport)
	if err != nil {
		return true, err
	}
	return true, l.Close()
}

// reach tries to connect. It skips UDP, which could only be tested with the peer's own protocol.
func (e *examination) reach(network, hostport string) (tried bool, err error) {
	if network == "udp" {
		return false, nil
	}
	return true, connect(e.ctx, hostport)
}

// connect opens and closes a TCP connection.
func connect(ctx context.Context, hostport string) error {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", hostport)
	if err != nil {
		return err
	}
	return c.Close()
}

// Addresses evaluates a peer's listen addresses.
func Addresses(s AddressesState) []Finding {
	const check = "listen"
	var out []Finding
	tried, p2pAddresses := 0, 0
	for _, a := range s.All {
		if a.Setting == "p2p.listen" {
			p2pAddresses++
		}
		if a.Tried {
			tried++
		}
		switch {
		case a.Err == nil:
		case s.Running && s.Announced && a.Setting == "p2p.listen":
			out = append(out, bad(Yellow, check, "test it from another machine, since many routers do not route back into their own network; otherwise correct p2p.announce", "%s from p2p.announce cannot be reached from this machine: %v", a.Text, a.Err))
		case s.Running:
			out = append(out, bad(Red, check, "check whether a firewall blocks it", "%s cannot be reached from this machine: %v", a.Text, a.Err))
		default:
			out = append(out, bad(Red, check, "stop the process that uses it, or choose another address with "+a.Setting, "cannot listen on %s: %v", a.Text, a.Err))
		}
	}
	if s.Validator && p2pAddresses == 0 {
		out = append(out, bad(Yellow, check, "set p2p.listen", "this validator has no listen address: other peers cannot dial it"))
	}
	if len(out) > 0 {
		return out
	}
	measured := fmt.Sprintf("%d listen addresses are available", tried)
	if s.Running {
		measured = fmt.Sprintf("%d of %d addresses are reachable from this machine; UDP addresses are not tested", tried, len(s.All))
	}
	return []Finding{green(check, "%s", measured)}
}

package p2ptest

import (
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/libp2p/go-libp2p"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/marcopolo/simnet"
	quicgo "github.com/quic-go/quic-go"
	"go.uber.org/fx"
)

// Host is a machine in a [Net]. Nodes run on it one at a time. They share its identity, and its address until it moves.
type Host struct {
	net      *Net
	name     string
	identity p2p.Identity

	// These fields are guarded by net.mu.
	ip     net.IP
	port   int
	socket *socket // of the most recent node
	delay  time.Duration
	loss   float64
}

// Name returns the host's name.
func (h *Host) Name() string { return h.name }

// PeerID returns the id of the nodes on the host.
func (h *Host) PeerID() p2p.PeerID { return h.identity.PeerID() }

// Listen returns the address that nodes on the host listen on.
func (h *Host) Listen() string {
	at := h.address()
	return fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", at.IP, at.Port)
}

func (h *Host) address() *net.UDPAddr {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.addrLocked()
}

func (h *Host) addrLocked() *net.UDPAddr { return &net.UDPAddr{IP: h.ip, Port: h.port} }

// Addr returns the address that other nodes dial, with /p2p/.
func (h *Host) Addr() string { return p2p.PeerAddr{ID: h.PeerID(), Addr: h.Listen()}.String() }

// Configure sets Identity, Listen and Transport so that a new node runs on the host. After [Host.Kill], the new node
// restores the host's power.
func (h *Host) Configure(cfg *p2p.Config) {
	cfg.Identity = h.identity
	cfg.Listen = []string{h.Listen()}
	cfg.Transport = []libp2p.Option{libp2p.Transport(quic.NewTransport), h.reuse()}
}

// Kill simulates a power cut: all packets from and to the host are lost, and its peers are not notified. The caller
// must still stop the node, which no peer then notices.
func (h *Host) Kill() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.socket != nil {
		h.socket.powered.Store(false)
	}
}

// Degrade makes the host's link delay each packet and lose a share of them, from 0 to 1, in both directions. Zeros
// restore the link.
func (h *Host) Degrade(delay time.Duration, loss float64) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.delay, h.loss = delay, loss
}

// Move gives the host a new address. A running node is cut off as by [Host.Kill], and the next node uses the new
// address.
func (h *Host) Move() {
	h.Kill()
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	delete(h.net.byAddr, h.addrLocked().String())
	h.net.assignAddrLocked(h)
}

// reuse makes QUIC use the host's simulated socket instead of a real one.
func (h *Host) reuse() libp2p.Option {
	return libp2p.QUICReuse(
		func(l fx.Lifecycle, reset quicgo.StatelessResetKey, token quicgo.TokenGeneratorKey, opts ...quicreuse.Option) (*quicreuse.ConnManager, error) {
			m, err := quicreuse.NewConnManager(reset, token, opts...)
			if err != nil {
				return nil, err
			}
			l.Append(fx.StopHook(m.Close)) // libp2p closes only a manager that it has created itself
			return m, nil
		},
		quicreuse.OverrideSourceIPSelector(func() (quicreuse.SourceIPSelector, error) {
			return sourceIP(h.address().IP), nil
		}),
		quicreuse.OverrideListenUDP(func(_ string, addr *net.UDPAddr) (net.PacketConn, error) { return h.open(addr), nil }),
	)
}

// open creates a socket that replaces the host's previous one.
func (h *Host) open(addr *net.UDPAddr) net.PacketConn {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	link := simnet.LinkSettings{BitsPerSecond: bandwidth}
	s := &socket{SimConn: h.net.sim.NewEndpoint(addr, simnet.NodeBiDiLinkSettings{Downlink: link, Uplink: link}), host: h}
	s.powered.Store(true)
	h.socket = s
	return s
}

type sourceIP net.IP

func (s sourceIP) PreferredSourceIPForDestination(*net.UDPAddr) (net.IP, error) {
	return net.IP(s), nil
}

// socket is a host's UDP socket with a power switch.
type socket struct {
	*simnet.SimConn
	host    *Host
	powered atomic.Bool
}

// WriteTo sends a packet, or silently drops it if the destination is unreachable.
func (s *socket) WriteTo(p []byte, addr net.Addr) (int, error) {
	if !s.powered.Load() || !s.host.net.connects(s.host, addr) {
		return len(p), nil
	}
	return s.SimConn.WriteTo(p, addr)
}

// ReadFrom receives a packet. Packets that arrive while the power is off are dropped.
func (s *socket) ReadFrom(p []byte) (int, net.Addr, error) {
	for {
		n, from, err := s.SimConn.ReadFrom(p)
		if err != nil || s.powered.Load() {
			return n, from, err
		}
	}
}

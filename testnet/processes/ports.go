package processes

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
)

// peerPorts holds one peer's ports. They are chosen once, so they stay the same across restarts.
type peerPorts struct{ p2p, http, metrics int }

const portsPerPeer = 3

// portsOf returns the i-th peer's ports. The first of a network's ports belongs to the chain.
func portsOf(ports []int, i int) peerPorts {
	own := ports[1+portsPerPeer*i:]
	return peerPorts{own[0], own[1], own[2]}
}

func onLoopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// The range lies below the ephemeral ports, which an outgoing connection could take between init and up.
const firstPort, lastPort = 10_000, 30_000

// portBlock is the number of ports in a block, which is enough for ten peers. A network takes whole blocks, so another
// network cannot take a stopped peer's ports while any other peer of the block runs.
const portBlock = 32

// portChoices counts the calls of freePorts in this process.
var portChoices atomic.Int32

// freePorts returns consecutive ports that are currently free for TCP and UDP. Networks that are created at the same
// time would find the same ports free, so each claims its blocks.
func freePorts(count int) ([]int, error) {
	const blocks, apart = (lastPort - firstPort) / portBlock, 97 // coprime
	begin := (os.Getpid() + int(portChoices.Add(1))) * apart
	for i := range blocks {
		first := firstPort + (begin+i)%blocks*portBlock
		size := (count + portBlock - 1) / portBlock * portBlock
		if !claim(first, size) { // claim first, because testing a port briefly occupies it
			continue
		}
		if ports := portsFrom(first, size); ports != nil {
			return ports[:count], nil
		}
	}
	return nil, fmt.Errorf("no %d consecutive free ports between %d and %d", count, firstPort, lastPort)
}

// claim reserves blocks of ports against other networks on this machine for about a minute, and returns false if
// another network has reserved one. It closes a connection from a port that represents the block. The system keeps that
// port in TIME_WAIT even after this process exits, and no file is left behind.
func claim(first, count int) bool {
	other, err := net.Listen("tcp", onLoopback(0))
	if err != nil {
		return false
	}
	defer other.Close()
	for port := first; port < first+count; port += portBlock {
		from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: lastPort + (port-firstPort)/portBlock}}
		out, err := from.Dial("tcp", other.Addr().String())
		if err != nil {
			return false
		}
		in, err := other.Accept()
		if errors.Join(err, out.Close()) != nil || in.Close() != nil { // the side that closes first enters TIME_WAIT
			return false
		}
	}
	return true
}

// ClaimPorts reserves the ports of a network with its own chain for about a minute, as creating it does. It is for networks
// that release 311ca2d has created, and returns false if another network has reserved them.
func (n *Net) ClaimPorts() bool {
	chain, err := netip.ParseAddrPort(n.state.ChainAddr)
	return err == nil && claim(int(chain.Port()), 1+portsPerPeer*len(n.state.Spec.peers()))
}

// portsFrom returns count ports starting at first, or nil if one of them is unavailable.
func portsFrom(first, count int) []int {
	if first+count > lastPort {
		return nil
	}
	ports := make([]int, count)
	for i := range ports {
		ports[i] = first + i
		if !isFree(ports[i]) {
			return nil
		}
	}
	return ports
}

func isFree(port int) bool {
	address := onLoopback(port)
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	return udp.Close() == nil
}

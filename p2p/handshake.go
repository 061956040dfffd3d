package p2p

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	ma "github.com/multiformats/go-multiaddr"
)

const (
	// helloAttempts is the number of hellos tried on a connection before it is closed and redialed.
	helloAttempts = 3
	// probeTimeout is how long an older connection has to respond after the peer opens a new one. A peer that lost
	// power leaves dead connections behind, which libp2p would keep using until they time out.
	probeTimeout = 2 * time.Second
	// resubscribeGrace is how long a peer has to announce its subscriptions again after a gossip stream is lost.
	resubscribeGrace = time.Second
	// subscribeGrace is how long a validator or an aggregator has to announce its subscriptions after its hello. They
	// may have been lost before the hello.
	subscribeGrace = 10 * time.Second
	// helloAddrTTL is how long addresses from a hello are kept, unless the next hello replaces them. Peers usually stay
	// connected for hours.
	helloAddrTTL = time.Hour
)

// Hello failures that close the connection.
var (
	errWrongNetwork = errors.New("different network file")
	errForged       = errors.New("forged membership")
	errOutdated     = errors.New("it supports only version 1 of the protocol")
)

// handshake sends a hello on a connection. It closes the connection if the peer belongs to another network, cannot
// prove the membership that it claims, or does not respond.
func (n *Node) handshake(ctx context.Context, conn network.Conn) {
	id := conn.RemotePeer()
	var err error
	for attempt := range helloAttempts {
		if attempt > 0 && wake.Sleep(ctx, n.dialer.withJitter(n.cfg.Limits.RedialMin)) != nil {
			return
		}
		if err = n.hello(ctx, conn, n.cfg.Limits.HelloTimeout); err == nil {
			n.metrics.hello.WithLabelValues(wire.ResultOK).Inc()
			return
		}
		if ctx.Err() != nil || conn.IsClosed() {
			break
		}
		n.metrics.hello.WithLabelValues(helloResult(err)).Inc()
		if errors.Is(err, errWrongNetwork) || errors.Is(err, errForged) || errors.Is(err, errCloned) || errors.Is(err, ErrUnsupported) {
			break
		}
	}
	if ctx.Err() != nil {
		return
	}
	if version, outdated := n.outdated(ctx, conn); outdated {
		err = fmt.Errorf("%w: upgrade %s", errOutdated, version)
	}
	n.rejectConn(conn, id, err)
}

// outdated reports whether a peer supports only protocol version 1, and returns its user agent. Such a peer may already
// have disconnected, but the results of libp2p's identify protocol stay in the peer store for a while.
func (n *Node) outdated(ctx context.Context, conn network.Conn) (version string, outdated bool) {
	ids, ok := n.host.(interface{ IDService() identify.IDService })
	if !ok {
		return "", false
	}
	select {
	case <-ids.IDService().IdentifyWait(conn):
	case <-ctx.Done():
		return "", false
	}
	store, id := n.host.Peerstore(), conn.RemotePeer()
	supported, err := store.SupportsProtocols(id, wire.Hello.ID, wire.HelloV1)
	if err != nil || !slices.Equal(supported, []protocol.ID{wire.HelloV1}) {
		return "", false
	}
	agent, err := store.Get(id, "AgentVersion")
	if name, ok := agent.(string); err == nil && ok {
		return printable(name), true
	}
	return "it", true
}

// helloResult returns the metric label of a failed hello.
func helloResult(err error) string {
	switch {
	case errors.Is(err, errWrongNetwork):
		return wire.ResultWrongNetwork
	case errors.Is(err, errForged):
		return wire.ResultForged
	default:
		return wire.Result(err)
	}
}

// rejectConn closes a connection whose hello failed, and records the reason.
func (n *Node) rejectConn(conn network.Conn, id PeerID, err error) {
	switch {
	case errors.Is(err, errWrongNetwork):
		n.roster.ban(id, err.Error(), wrongNetworkBan)
	case errors.Is(err, errForged):
		n.roster.ban(id, err.Error(), forgedBan)
	case errors.Is(err, errOutdated):
		if again := n.roster.banOutdated(id, err.Error()); !again {
			n.log.Warnw("a peer is too old to work with this one", "peer", id, "name", n.roster.nameOf(id), "addr", conn.RemoteMultiaddr(), "err", err)
		}
		n.roster.fail(conn, err)
		n.dialer.fail(id, err)
		_ = conn.CloseWithError(network.ConnGated)
		return
	}
	if reason, _, refused := n.roster.banOf(id); refused {
		err = errors.New(reason)
	}
	n.log.Warnw("disconnecting peer: its hello failed", "peer", id, "addr", conn.RemoteMultiaddr(), "err", err)
	n.roster.fail(conn, err)
	n.dialer.fail(id, err)
	_ = conn.CloseWithError(network.ConnGated)
}

// hello sends one hello request and processes the response.
func (n *Node) hello(ctx context.Context, conn network.Conn, timeout time.Duration) error {
	req := &helloRequest{
		Version:     n.cfg.Version,
		Role:        n.cfg.Role,
		Parts:       n.parts,
		CommitteeID: n.committee(),
		Addrs:       n.helloAddrs(),
		Features:    n.features,
	}
	rand.Read(req.Nonce[:]) // never fails
	data, err := wire.Hello.CallConn(ctx, conn, timeout, req.encode())
	if err != nil {
		return err
	}
	resp, err := decodeHelloResponse(data)
	if err != nil {
		return err
	}
	if err := compareNetworks(n.parts, resp.Parts); err != nil {
		return err
	}
	key, err := resp.memberKey(n.cfg.Rules, n.host.ID(), conn.RemotePeer(), req.Nonce)
	if err != nil {
		return fmt.Errorf("%w: %w", errForged, err)
	}
	if err := n.checkClone(ctx, conn, resp, key); err != nil {
		return err
	}
	n.accept(ctx, conn, resp, key)
	return nil
}

// accept records a successful hello.
func (n *Node) accept(ctx context.Context, conn network.Conn, resp *helloResponse, key ed25519.PublicKey) {
	id := conn.RemotePeer()
	if key != nil && key.Equal(n.cfg.ValidatorKey) {
		n.log.Errorw("another peer votes with this validator's key: stop one of the two", "peer", id)
	}
	addrs := transport.Dialable(resp.Addrs, conn.RemoteMultiaddr())
	n.storeAddrs(id, slices.DeleteFunc(slices.Clone(addrs), transport.IsForBrowser))
	older, ok := n.roster.recordHello(conn, &helloInfo{
		role: resp.Role, version: resp.Version, committee: resp.CommitteeID, member: key, addrs: transport.Texts(addrs), run: runOf(resp.Features),
	})
	if !ok {
		return
	}
	if key != nil {
		n.host.ConnManager().Protect(id, transport.ProtectTag)
	}
	if key != nil || resp.Role == RoleAggregator {
		n.tasks.Go(func() { n.resetIfUnsubscribed(ctx, id, subscribeGrace) })
	}
	n.dialer.notify(id)
	n.log.Debugw("hello", "peer", id, "role", resp.Role, "version", resp.Version, "member", key != nil)
	for _, conn := range older {
		n.tasks.Go(func() { n.probe(ctx, conn) })
	}
}

// probe closes a connection if it no longer responds. It reports whether the peer is certainly running.
func (n *Node) probe(ctx context.Context, conn network.Conn) bool {
	req := &helloRequest{
		Version: n.cfg.Version, Role: n.cfg.Role, Parts: n.parts, CommitteeID: n.committee(),
	}
	_, err := wire.Hello.CallConn(ctx, conn, probeTimeout, req.encode())
	if errors.Is(err, context.DeadlineExceeded) {
		n.log.Debugw("closing dead connection of a peer that has a new one", "peer", conn.RemotePeer())
		_ = conn.CloseWithError(network.ConnSupplanted)
	}
	return err == nil || errors.Is(err, ErrRateLimited)
}

// resetIfUnsubscribed waits, and then disconnects a peer that gossip does not reach. Pubsub forgets a peer's
// subscriptions when either side's gossip stream ends, which can happen while the peer stays connected. The peer's own
// stream may still be open, and it announces its subscriptions only on a new stream. Pubsub also never opens its stream
// if libp2p's identify request on the connection has timed out.
func (n *Node) resetIfUnsubscribed(ctx context.Context, id PeerID, after time.Duration) {
	conns := n.host.Network().ConnsToPeer(id)
	if wake.Sleep(ctx, after) != nil {
		return
	}
	if len(slices.DeleteFunc(conns, network.Conn.IsClosed)) == 0 {
		return // a newer connection has not had its time yet
	}
	if committee, ok := n.roster.committeeOf(id); ok {
		if _, joined := n.gossip.topicsOf(committee); joined && !n.gossip.reaches(id) {
			n.log.Infow("disconnecting peer: pubsub has lost its subscriptions", "peer", id)
			_ = n.host.Network().ClosePeer(id)
		}
	}
}

func (n *Node) helloService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Hello, Limiter: n.limiter("hello", n.cfg.Limits.HelloRate), Timeout: n.cfg.Limits.HelloTimeout,
		Accept: func(from PeerID, request []byte) (wire.Job, error) {
			req, err := decodeHelloRequest(request)
			if err != nil {
				return wire.Job{}, err
			}
			return wire.Job{Answer: func(ctx context.Context) ([]byte, error) { return n.answerHello(ctx, from, req) }}, nil
		},
		Count: func(_, result string) { n.metrics.helloServed.WithLabelValues(result).Inc() },
	}
}

func (n *Node) answerHello(ctx context.Context, from PeerID, req *helloRequest) ([]byte, error) {
	if err := compareNetworks(n.parts, req.Parts); err != nil {
		// The response shows the peer the mismatch. Whichever side gets its response first disconnects.
		n.roster.ban(from, err.Error(), wrongNetworkBan)
	}
	var initial common.Hash
	if req.Role == RoleValidator {
		initial = n.cfg.Rules.Committees()[0].ID() // it may have answered this node's hello before it sent its first
	}
	if _, known := n.cfg.Rules.Committee(req.CommitteeID); known && n.roster.committeeChanged(from, req.CommitteeID, initial) {
		n.repeatHandshake(from) // it may be a validator of the new committee, which it could not prove before
	}
	resp := &helloResponse{
		Version:     n.cfg.Version,
		Role:        n.cfg.Role,
		Parts:       n.parts,
		CommitteeID: n.committee(),
		Addrs:       n.helloAddrs(),
		Features:    n.features,
	}
	if n.isClone(ctx, from, req.Features) {
		resp.Features = append([]string{featureClone}, n.features...)
	}
	if c, index, ok := n.membership(req.CommitteeID); ok {
		signature, err := n.cfg.SignHello(ctx, c.ID(), []byte(from), []byte(n.host.ID()), req.Nonce)
		if err != nil {
			return nil, fmt.Errorf("signing hello: %w", err)
		}
		resp.CommitteeID, resp.SignerPlusOne, resp.Signature = c.ID(), uint64(index)+1, signature
	}
	return resp.encode(), nil
}

// membership returns the committee in which this node proves its vote key: the requested one if the node is a member,
// or else its newest one, even if that is not active yet. One proof is valid for all committees, because a connection
// outlives an epoch.
func (n *Node) membership(asked common.Hash) (*fastpay.Committee, int, bool) {
	if c, ok := n.cfg.Rules.Committee(asked); ok {
		if i, ok := c.Index(n.cfg.ValidatorKey); ok {
			return c, i, true
		}
	}
	for _, c := range slices.Backward(n.cfg.Rules.Committees()) {
		if i, ok := c.Index(n.cfg.ValidatorKey); ok {
			return c, i, true
		}
	}
	return nil, 0, false
}

// committee returns the id of the newest joined committee, which the node sends in hellos.
func (n *Node) committee() common.Hash {
	if joined := n.gossip.joined(); len(joined) > 0 {
		return slices.MaxFunc(joined, func(a, b *committeeTopics) int { return cmp.Compare(a.committee.Epoch(), b.committee.Epoch()) }).committee.ID()
	}
	return n.cfg.Committee
}

// helloAddrs returns the addresses to advertise. Browser addresses come last, so they are dropped first if there are
// too many.
func (n *Node) helloAddrs() [][]byte {
	addrs := n.host.Addrs()
	var out [][]byte
	for _, browser := range []bool{false, true} {
		for _, a := range addrs {
			if b := a.Bytes(); transport.IsForBrowser(a) == browser && len(b) <= maxAddrBytes && len(out) < maxHelloAddrs {
				out = append(out, b)
			}
		}
	}
	return out
}

// storeAddrs replaces the addresses from a peer's previous hello.
func (n *Node) storeAddrs(id PeerID, addrs []ma.Multiaddr) {
	store := n.host.Peerstore()
	store.UpdateAddrs(id, helloAddrTTL, 0)
	store.AddAddrs(id, addrs, helloAddrTTL)
}

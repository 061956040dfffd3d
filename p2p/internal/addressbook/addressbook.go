// Package addressbook finds validators that have moved. Every libp2p peer signs its addresses with its transport key, and
// sends that record on each connection. A Book keeps the records of validators, and passes them on to peers that cannot
// reach one at its listed addresses.
package addressbook

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ipfs/go-log/v2"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	ma "github.com/multiformats/go-multiaddr"
)

var logger = log.Logger("allegro/p2p")

const (
	timeout = 2 * time.Second
	// maxAddrs limits the addresses that are dialed for one record.
	maxAddrs = 16
)

// message is a request with a peer id, or a response with that peer's record, which is empty if there is none.
type message struct {
	Value   []byte
	Further []rlp.RawValue `rlp:"tail"`
}

// Config configures a [Book].
type Config struct {
	Host host.Host
	// Listed returns the configured addresses of a peer. The book ignores peers that have none.
	Listed func(peer.ID) []ma.Multiaddr
	// Moved and OnMove are the fields of p2p.Config.
	Moved  map[peer.ID][]string
	OnMove func(peer.ID, []string) error
}

// Book holds the records that listed peers have sent themselves. It is safe for concurrent use.
type Book struct {
	cfg    Config
	events event.Subscription
	dirty  wake.Signal

	mu      sync.Mutex
	records map[peer.ID][]byte
	moved   map[peer.ID][]ma.Multiaddr
	unsaved map[peer.ID][]string
}

// New returns a book for a host that has no connections yet. The caller must run [Book.Collect] and [Book.Save].
func New(cfg Config) (b *Book, err error) {
	b = &Book{
		cfg: cfg, dirty: wake.NewSignal(),
		records: make(map[peer.ID][]byte), moved: make(map[peer.ID][]ma.Multiaddr), unsaved: make(map[peer.ID][]string),
	}
	for id, texts := range cfg.Moved {
		if b.moved[id], err = transport.Multiaddrs(texts); err != nil {
			return nil, fmt.Errorf("p2p: moved validator %s: %w", id, err)
		}
	}
	b.events, err = cfg.Host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted))
	return b, err
}

// Collect receives the records of connected peers until ctx ends.
func (b *Book) Collect(ctx context.Context) {
	defer b.events.Close()
	for {
		select {
		case <-ctx.Done():
			return
		case e := <-b.events.Out():
			if err := b.add(e.(event.EvtPeerIdentificationCompleted)); err != nil {
				logger.Debugw("ignoring a peer's addresses", "err", err)
			}
		}
	}
}

func (b *Book) add(e event.EvtPeerIdentificationCompleted) error {
	listed := b.cfg.Listed(e.Peer)
	if len(listed) == 0 || e.SignedPeerRecord == nil {
		return nil
	}
	signed, err := e.SignedPeerRecord.Marshal()
	if err != nil {
		return err
	}
	addrs, err := verify(signed, e.Peer, e.Conn.RemoteMultiaddr())
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.records[e.Peer] = signed
	stays := slices.ContainsFunc(addrs, func(a ma.Multiaddr) bool { return ma.Contains(listed, a) })
	if !stays && len(addrs) > 0 && !slices.EqualFunc(addrs, b.moved[e.Peer], ma.Multiaddr.Equal) {
		b.moved[e.Peer], b.unsaved[e.Peer] = addrs, transport.Texts(addrs)
		b.dirty.Notify()
	}
	return nil
}

// Save passes new addresses to OnMove until ctx ends. It is separate from Collect, which must not wait for a disk.
func (b *Book) Save(ctx context.Context) {
	for b.cfg.OnMove != nil {
		select {
		case <-ctx.Done():
			return
		case <-b.dirty:
		}
		b.mu.Lock()
		unsaved := b.unsaved
		b.unsaved = make(map[peer.ID][]string)
		b.mu.Unlock()
		for id, addrs := range unsaved {
			logger.Infow("a peer has moved", "peer", id, "addrs", addrs)
			if err := b.cfg.OnMove(id, addrs); err != nil {
				logger.Warnw("the addresses of a peer were not stored", "peer", id, "err", err)
			}
		}
	}
}

// Moved returns the addresses that a peer has last announced in place of its listed ones.
func (b *Book) Moved(id peer.ID) []ma.Multiaddr {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.moved[id]
}

// Lookup asks a connected peer for the addresses of another. They may be outdated, but the other has signed them.
func (b *Book) Lookup(ctx context.Context, via, id peer.ID) ([]ma.Multiaddr, error) {
	conns := b.cfg.Host.Network().ConnsToPeer(via)
	if len(conns) == 0 {
		return nil, wire.ErrNotConnected
	}
	data, err := wire.Address.CallConn(ctx, conns[0], timeout, wire.Encode(&message{Value: []byte(id)}))
	if err != nil {
		return nil, err
	}
	var response message
	if err := wire.Decode("address response", data, &response); err != nil || len(response.Value) == 0 {
		return nil, err
	}
	return verify(response.Value, id, conns[0].RemoteMultiaddr())
}

// verify returns the dialable addresses in a peer's signed record. source is the address from which it was received.
func verify(signed []byte, id peer.ID, source ma.Multiaddr) ([]ma.Multiaddr, error) {
	var content peer.PeerRecord
	envelope, err := record.ConsumeTypedEnvelope(signed, &content)
	if err != nil {
		return nil, err
	}
	if content.PeerID != id || !id.MatchesPublicKey(envelope.PublicKey) {
		return nil, errors.New("the addresses are not signed by their peer")
	}
	var raw [][]byte
	for _, a := range content.Addrs {
		raw = append(raw, a.Bytes())
	}
	addrs := slices.DeleteFunc(transport.Dialable(raw, source), transport.IsForBrowser)
	return addrs[:min(len(addrs), maxAddrs)], nil
}

// Service returns the service that answers Lookup.
func (b *Book) Service(limiter *quota.Budget) *wire.Service {
	return &wire.Service{
		Protocol: wire.Address, Limiter: limiter, Timeout: timeout,
		Accept: func(_ peer.ID, data []byte) (wire.Job, error) {
			var request message
			err := wire.Decode("address request", data, &request)
			return wire.Job{Answer: func(context.Context) ([]byte, error) {
				b.mu.Lock()
				defer b.mu.Unlock()
				return wire.Encode(&message{Value: b.records[peer.ID(request.Value)]}), nil
			}}, err
		},
	}
}

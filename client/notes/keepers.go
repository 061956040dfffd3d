package notes

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"golang.org/x/time/rate"
)

// requestsPerSecond is the rate limit per keeper. Above it, more notes are batched into each request.
const requestsPerSecond = 50

// keeper is a validator or aggregator, for the duration of one connection.
type keeper struct {
	id          p2p.PeerID
	limiter     *rate.Limiter
	unsupported atomic.Bool // it does not support the notes protocol
	accounts    wake.Signal // the wallet has new accounts
	outgoing    *retryQueue[*outgoing]
	expected    *retryQueue[*expected]

	// Both are nil until the keeper is started.
	network Network
	stop    context.CancelFunc
}

// keepers is the set of connected keepers. It is safe for concurrent use.
type keepers struct {
	joined wake.Signal
	mu     sync.Mutex
	byID   map[p2p.PeerID]*keeper
}

// PeerEvent notifies the post that a peer has joined or left. See [p2p.Node.OnPeer].
func (p *Post) PeerEvent(e p2p.PeerEvent) {
	ks, id := &p.keepers, e.Peer.ID
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if k := ks.byID[id]; k != nil && k.stop != nil {
		k.stop()
	}
	delete(ks.byID, id)
	// Ignore inbound peers other than validators: they can claim any role, and could outnumber the honest keepers.
	if e.Joined && (e.Peer.Member != nil || e.Peer.Outbound && e.Peer.Role != p2p.RoleClient) {
		behind := p.dropped.WithLabelValues("keeper_behind")
		ks.byID[id] = &keeper{
			id: id, limiter: rate.NewLimiter(requestsPerSecond, requestsPerSecond), accounts: wake.NewSignal(),
			outgoing: newRetryQueue[*outgoing](maxOutgoing, behind), expected: newRetryQueue[*expected](maxExpected, behind),
		}
		ks.joined.Notify()
	}
	p.out.changed.Notify()
}

// start calls run for each new keeper, with a context that ends when the keeper leaves.
func (ks *keepers) start(ctx context.Context, network Network, run func(context.Context, *keeper)) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	for _, k := range ks.byID {
		if k.stop == nil {
			connected, stop := context.WithCancel(ctx)
			k.network, k.stop = network, stop
			run(connected, k)
		}
	}
}

// list returns the keepers that are not known to lack the protocol.
func (ks *keepers) list() (list []*keeper) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	for _, k := range ks.byID {
		if !k.unsupported.Load() {
			list = append(list, k)
		}
	}
	return list
}

// allUnsupported reports whether keepers are connected and none supports the protocol.
func (ks *keepers) allUnsupported() bool {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	for _, k := range ks.byID {
		if !k.unsupported.Load() {
			return false
		}
	}
	return len(ks.byID) > 0
}

// requestPaced is like request, but first waits for the keeper's limiter.
func (p *Post) requestPaced(ctx context.Context, k *keeper, req *p2p.NotesRequest) (res p2p.NotesResponse, answered bool) {
	if k.limiter.Wait(ctx) != nil {
		return res, false
	}
	return p.request(ctx, k, req)
}

// request sends a request and reports whether it was answered. It stops a keeper that lacks the protocol.
func (p *Post) request(ctx context.Context, k *keeper, req *p2p.NotesRequest) (res p2p.NotesResponse, answered bool) {
	res, err := k.network.AskNotes(ctx, k.id, req)
	if errors.Is(err, p2p.ErrUnsupported) {
		k.unsupported.Store(true)
		k.stop()
		p.out.changed.Notify()
	}
	if err != nil {
		logger.Debugw("request to a note keeper failed", "peer", k.id, "error", err)
	}
	return res, err == nil
}

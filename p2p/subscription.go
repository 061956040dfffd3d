package p2p

import (
	"context"
	"errors"
	"io"
	"runtime/debug"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
)

// subscription holds the accounts that a wallet subscribes to, and the peers that send it updates. It is safe for
// concurrent use.
type subscription struct {
	sink NewsSink // nil unless this node is a wallet

	mu       sync.Mutex // guards the fields below
	accounts map[common.Address]struct{}
	list     []common.Address // accounts in the order added; append-only
	relay    bool             // request all validators' votes, because those of the connected ones form no QC
	sources  map[PeerID]*source

	changed wake.Broadcast // notified when list or relay changes
}

// source is a peer that this wallet subscribes at.
type source struct {
	confirmed int // number of accounts that it has confirmed; guarded by subscription.mu
}

// Backoff for follow streams that break repeatedly.
const (
	resubscribeMin = 100 * time.Millisecond
	resubscribeMax = 10 * time.Second
)

func newSubscription(sink NewsSink) *subscription {
	return &subscription{sink: sink, accounts: make(map[common.Address]struct{}), sources: make(map[PeerID]*source)}
}

// Follow subscribes a wallet to more accounts at all full peers that it is connected to, now or later. The accounts'
// new payments, votes and rejections go to its [NewsSink]; earlier ones must be fetched by sync. Follow does nothing on
// other nodes, which receive everything by gossip.
func (n *Node) Follow(accounts ...common.Address) {
	f := n.subscription
	if f.sink == nil {
		return
	}
	f.mu.Lock()
	for _, a := range accounts {
		if _, in := f.accounts[a]; !in {
			f.accounts[a] = struct{}{}
			f.list = append(f.list, a)
		}
	}
	many := len(f.list)
	f.mu.Unlock()
	if many > maxAccounts {
		n.log.Errorw("this node follows too many accounts: peers tell it of the first ones", "accounts", many, "most", maxAccounts)
	}
	f.changed.Notify()
	n.changes.Notify() // the first accounts cause the streams to be opened
}

// matches reports whether the wallet subscribes to the sender or the recipient.
func (f *subscription) matches(sender, recipient common.Address) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, from := f.accounts[sender]
	_, to := f.accounts[recipient]
	return from || to
}

// confirmedBy reports whether a peer has confirmed all subscribed accounts.
func (f *subscription) confirmedBy(id PeerID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.sources[id]
	return len(f.list) == 0 || s != nil && s.confirmed >= min(len(f.list), maxAccounts)
}

// runSubscriptions keeps a follow stream open to each greeted peer until ctx ends.
func (n *Node) runSubscriptions(ctx context.Context) {
	f := n.subscription
	for {
		changed := n.changes.Next()
		greeted, relay := n.roster.greetedPeers(), !n.reachesQuorum()
		f.mu.Lock()
		relayChanged := relay != f.relay
		f.relay = relay
		for _, id := range greeted {
			if _, asked := f.sources[id]; !asked && len(f.list) > 0 {
				s := new(source)
				f.sources[id] = s
				n.tasks.Go(func() { n.keepSubscribed(ctx, id, s) })
			}
		}
		f.mu.Unlock()
		if relayChanged {
			f.changed.Notify()
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// reachesQuorum reports whether the connected validators that accept payments form a quorum in every joined committee.
func (n *Node) reachesQuorum() bool {
	for _, r := range n.gossip.joined() {
		weight := uint64(0)
		for i := range r.committee.Len() {
			key := r.committee.Key(i)
			if _, ok := n.roster.peerOf(key); ok && !refusesPayments(n.gossip.lacks.get(key)) {
				weight += r.committee.Weight(i)
			}
		}
		if weight < r.committee.Quorum() {
			return false
		}
	}
	return true
}

// keepSubscribed keeps a follow stream open to a peer while it is connected. It reopens a broken stream immediately,
// and backs off if that happens repeatedly.
func (n *Node) keepSubscribed(ctx context.Context, id PeerID, s *source) {
	f := n.subscription
	delay := time.Duration(0)
	for ctx.Err() == nil && n.roster.isGreeted(id) {
		began := time.Now()
		err := n.receiveUpdates(ctx, id, s)
		f.mu.Lock()
		s.confirmed = 0
		f.mu.Unlock()
		n.changes.Notify()
		n.log.Debugw("account subscription ended", "peer", id, "err", err)
		switch {
		case errors.Is(err, ErrUnsupported): // not a full peer
			n.awaitDisconnect(ctx, id)
			continue
		case errors.Is(err, wire.ErrMalformed):
			n.metrics.newsDropped.Inc()
			n.log.Warnw("a peer tells of accounts what no honest peer does", "peer", id, "err", err)
			delay = resubscribeMax
		case time.Since(began) > resubscribeMax:
			delay = 0
		}
		if wake.Sleep(ctx, delay) != nil {
			break
		}
		delay = min(max(2*delay, resubscribeMin), resubscribeMax)
	}
	f.mu.Lock()
	delete(f.sources, id)
	f.mu.Unlock()
	n.changes.Notify() // the peer may have reconnected already
}

func (n *Node) awaitDisconnect(ctx context.Context, id PeerID) {
	for changed := n.changes.Next(); n.roster.isGreeted(id); changed = n.changes.Next() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// receiveUpdates subscribes at a peer and passes its updates to the sink until the stream breaks or ctx ends.
func (n *Node) receiveUpdates(ctx context.Context, id PeerID, s *source) error {
	f := n.subscription
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opening, opened := context.WithTimeout(network.WithNoDial(ctx, "follow"), n.cfg.Limits.HelloTimeout)
	stream, err := n.host.NewStream(opening, id, wire.Follow.ID)
	opened()
	if err != nil {
		return wire.RequestError(ctx, err)
	}
	stop := context.AfterFunc(ctx, func() { _ = stream.Reset() })
	defer stop()
	defer func() { _ = stream.Reset() }()
	n.tasks.Go(func() {
		defer cancel()
		_ = f.sendAccounts(ctx, stream) // a write error cancels ctx, which resets the stream
	})
	from, changed := n.info(id), n.changes.Next()
	reader := newsReader{verify: n.verify, held: n.cfg.Held, matches: f.matches}
	in := wire.NewFrameReader(stream, wire.Follow.MaxResponse)
	for began := false; ; {
		data, err := in.Next()
		if err != nil {
			return wire.RequestError(ctx, err)
		}
		news, accounts, dropped, err := reader.read(data)
		if err != nil {
			return err
		}
		n.metrics.newsDropped.Add(float64(dropped))
		f.mu.Lock()
		more := int(accounts) != s.confirmed
		s.confirmed = int(accounts)
		f.mu.Unlock()
		if more {
			n.changes.Notify()
		}
		if !began {
			began = true
			n.deliver(from, News{Begins: true})
			defer func() { n.deliver(from, News{Ends: true}) }()
		} else if more {
			n.deliver(from, News{Grown: true})
		}
		if news.empty() {
			continue
		}
		select {
		case <-changed:
			from, changed = n.info(id), n.changes.Next()
		default:
		}
		n.deliver(from, news)
	}
}

// deliver passes an update to the sink. A panic in the sink loses the update but does not crash the node.
func (n *Node) deliver(from PeerInfo, news News) {
	defer func() {
		if p := recover(); p != nil {
			log.Errorw("panic while handling an account update", "from", from.ID, "panic", p, "stack", string(debug.Stack()))
		}
	}()
	n.subscription.sink.News(from, news)
}

// sendAccounts sends the subscribed accounts and the relay flag to a peer, and then every change, until ctx ends.
func (f *subscription) sendAccounts(ctx context.Context, to io.Writer) error {
	sent, relayed := 0, false
	for first := true; ; first = false {
		changed := f.changed.Next()
		f.mu.Lock()
		list, relay := f.list[sent:], f.relay
		f.mu.Unlock()
		for first || len(list) > 0 || relay != relayed {
			some := list[:min(len(list), followFrame)]
			if err := wire.WriteFrame(to, wire.Encode(&followBody{Accounts: some, Relay: relay, Escapes: true}), wire.Follow.MaxRequest); err != nil {
				return err
			}
			list, sent, relayed, first = list[len(some):], sent+len(some), relay, false
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

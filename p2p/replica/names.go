package replica

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// fetchNamed pages through a list of names and fetches the payments that are missing or outdated here. It returns the
// last cursor.
func (r *Replica) fetchNamed(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, req p2p.SyncRequest) (cursor []byte, err error) {
	for range maxPages {
		resp, err := r.fetch(ctx, network, peer, kind, req)
		if err != nil {
			return nil, err
		}
		if err := r.fetchPage(ctx, network, peer, kind, resp.Names); err != nil {
			return nil, err
		}
		if !resp.More || bytes.Equal(resp.Next, req.Cursor) {
			return resp.Next, nil
		}
		req.Cursor = resp.Next
	}
	return nil, fmt.Errorf("peer %s exceeded the limit on sync pages", peer.ID)
}

// fetchPage fetches the outdated payments of one page. A replica catches up with all validators at once, and they list nearly
// the same payments, so concurrent calls divide the requests among them. Each call still requests everything that the others
// have not supplied in time, so its result does not depend on another peer.
func (r *Replica) fetchPage(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, page []p2p.SyncName) error {
	names, final := r.outdated(page)
	for names = append(final, names...); len(names) > 0; {
		var c *claim
		c, names = r.claims.take(names, r.idsPerRequest(), peer.Member != nil)
		fetchSkipped := sync.OnceValue(func() error { return r.fetchSkipped(ctx, network, peer, kind, c) })
		// The skipped payments are added first, so that an interrupted catch-up leaves no gaps in lanes.
		err := r.fetchOutdated(ctx, gatedNetwork{network, fetchSkipped}, peer, kind, c.own)
		r.claims.release(c)
		if err != nil {
			return err
		}
		if err := fetchSkipped(); err != nil { // the claim may have required no request
			return err
		}
	}
	return nil
}

// fetchSkipped waits for the payments that a claim has skipped, and fetches those that have not arrived.
func (r *Replica) fetchSkipped(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, c *claim) error {
	parts := slices.Collect(slices.Chunk(c.skipped, r.idsPerRequest()))
	c.awaitEarlier(ctx, time.Duration(len(parts))*hedgeDelay) // their requests share the link
	// Each part is checked separately, because the later ones may arrive in the meantime.
	for _, part := range parts {
		if err := r.fetchOutdated(ctx, network, peer, kind, part); err != nil {
			return err
		}
	}
	return nil
}

// fetchOutdated fetches the payments that are still outdated.
func (r *Replica) fetchOutdated(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, names []p2p.SyncName) error {
	names, final := r.outdated(names)
	if err := r.fetchUnarchived(ctx, network, peer, kind, final); err != nil {
		return err
	}
	ids := make([]fastpay.ID, len(names))
	for i, name := range names {
		ids[i] = name.ID
	}
	return r.fetchIDs(ctx, network, peer, kind, ids)
}

// outdated returns the payments for which the peer may have more than this replica. That includes executed payments without
// a QC, because a partition can leave each peer with a part of the votes. A validator also fetches open payments for which
// it does not hold its own vote, because its store may have been rolled back. The final payments that a full Board lacks are
// returned separately, because it may have evicted them.
func (r *Replica) outdated(names []p2p.SyncName) (outdated, final []p2p.SyncName) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		item, held := r.board.Item(name.ID)
		switch {
		case !held && name.State&p2p.SyncFinal != 0 && r.board.Full():
			final = append(final, name)
		case !held, !item.Proved() && (name.State&p2p.SyncCertified != 0 || item.Stage().Executed()):
			outdated = append(outdated, name)
		case name.State&p2p.SyncFinal == 0 && !item.Final() && !r.votedFor(item):
			outdated = append(outdated, name)
		}
	}
	return outdated, final
}

// votedFor reports whether the Board holds this peer's vote for a payment, or this peer is not in the payment's
// committee.
func (r *Replica) votedFor(i fastpay.Item) bool {
	if r.cfg.VoteKey == nil {
		return true
	}
	self, member := i.Committee().Index(r.cfg.VoteKey)
	return !member || i.Voted(self)
}

// claims records the listed payments that are being fetched from validators: at most one request's worth for each call of
// [Replica.fetchPage]. It is safe for concurrent use.
type claims struct {
	mu       sync.Mutex                     // guards released
	released map[fastpay.ID]<-chan struct{} // of the claim that holds each payment
}

// claim is the start of a list, divided into the payments for one request and those that earlier claims hold.
type claim struct {
	own, skipped []p2p.SyncName
	released     chan struct{}     // closed by [claims.release]
	earlier      []<-chan struct{} // the same channel of the claim that holds each skipped payment
}

// claimWindow limits the requests that run at once for the same list, and with them the wait for a peer that does not respond.
const claimWindow = 4

// take claims up to limit payments at the start of a list that no other claim holds. It also returns the rest of the list.
// Only a claim for a validator holds its payments, because anybody could otherwise delay the other catch-ups.
func (cs *claims) take(names []p2p.SyncName, limit int, validator bool) (_ *claim, rest []p2p.SyncName) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := &claim{released: make(chan struct{})}
	for ; len(names) > 0 && len(c.own) < limit && len(c.own)+len(c.skipped) < claimWindow*limit; names = names[1:] {
		name := names[0]
		if released, held := cs.released[name.ID]; held {
			c.skipped, c.earlier = append(c.skipped, name), append(c.earlier, released)
			continue
		}
		c.own = append(c.own, name)
		if validator {
			cs.released[name.ID] = c.released
		}
	}
	return c, names
}

// release ends a claim, whether or not its payments have arrived.
func (cs *claims) release(c *claim) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, name := range c.own {
		if cs.released[name.ID] == c.released {
			delete(cs.released, name.ID)
		}
	}
	close(c.released)
}

// awaitEarlier waits until the claims that hold the skipped payments have ended, or the timeout has passed.
func (c *claim) awaitEarlier(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, released := range c.earlier {
		select {
		case <-released:
		case <-ctx.Done():
			return
		}
	}
}

// gatedNetwork returns a response only after a function has succeeded.
type gatedNetwork struct {
	Network
	gate func() error
}

// Sync implements [Network].
func (n gatedNetwork) Sync(ctx context.Context, peer p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	resp, err := n.Network.Sync(ctx, peer, req)
	if err == nil {
		err = n.gate()
	}
	return resp, err
}

package replica

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"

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
	perRequest := r.idsPerRequest()
	for names = append(final, names...); len(names) > 0; {
		var c *claim
		c, names = r.claims.take(names, perRequest)
		awaitEarlier := sync.OnceFunc(func() { c.awaitEarlier(ctx) })
		// Keep the order of the list, so that a payment does not arrive before its predecessor.
		err := r.fetchOutdated(ctx, delayedNetwork{network, awaitEarlier}, peer, kind, c.own)
		r.claims.release(c)
		if err != nil {
			return err
		}
		awaitEarlier()
		for part := range slices.Chunk(c.skipped, perRequest) { // the later parts may still arrive
			if err := r.fetchOutdated(ctx, network, peer, kind, part); err != nil {
				return err
			}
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

// claims records the listed payments that are being fetched: at most one request's worth for each call of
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

// take claims the first payments of a list that no other claim holds, up to a limit. It also returns the rest of the list.
func (cs *claims) take(names []p2p.SyncName, limit int) (_ *claim, rest []p2p.SyncName) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := &claim{released: make(chan struct{})}
	for ; len(names) > 0 && len(c.own) < limit; names = names[1:] {
		if released, held := cs.released[names[0].ID]; held {
			c.skipped, c.earlier = append(c.skipped, names[0]), append(c.earlier, released)
		} else {
			c.own, cs.released[names[0].ID] = append(c.own, names[0]), c.released
		}
	}
	return c, names
}

// release ends a claim, whether or not its payments have arrived.
func (cs *claims) release(c *claim) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, name := range c.own {
		delete(cs.released, name.ID)
	}
	close(c.released)
}

// awaitEarlier waits until the claims that hold the skipped payments have ended, but at most for hedgeDelay.
func (c *claim) awaitEarlier(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, hedgeDelay)
	defer cancel()
	for _, released := range c.earlier {
		select {
		case <-released:
		case <-ctx.Done():
			return
		}
	}
}

// delayedNetwork calls wait before it returns a response.
type delayedNetwork struct {
	Network
	wait func()
}

// Sync implements [Network].
func (n delayedNetwork) Sync(ctx context.Context, peer p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	defer n.wait()
	return n.Network.Sync(ctx, peer, req)
}

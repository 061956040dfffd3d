package replica

import (
	"bytes"
	"context"
	"fmt"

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
		ids, final := r.outdated(resp.Names)
		if err := r.fetchUnarchived(ctx, network, peer, kind, final); err != nil {
			return nil, err
		}
		if err := r.fetchIDs(ctx, network, peer, kind, ids); err != nil {
			return nil, err
		}
		if !resp.More || bytes.Equal(resp.Next, req.Cursor) {
			return resp.Next, nil
		}
		req.Cursor = resp.Next
	}
	return nil, fmt.Errorf("peer %s exceeded the limit on sync pages", peer.ID)
}

// outdated returns the payments for which the peer may have more than this replica. That includes executed payments without
// a QC, because a partition can leave each peer with a part of the votes. A validator also fetches open payments for which
// it does not hold its own vote, because its store may have been rolled back. The final payments that a full Board lacks are
// returned separately, because it may have evicted them.
func (r *Replica) outdated(names []p2p.SyncName) (ids []fastpay.ID, final []p2p.SyncName) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		item, held := r.board.Item(name.ID)
		switch {
		case !held && name.State&p2p.SyncFinal != 0 && r.board.Full():
			final = append(final, name)
		case !held, !item.Proved() && (name.State&p2p.SyncCertified != 0 || item.Stage().Executed()):
			ids = append(ids, name.ID)
		case name.State&p2p.SyncFinal == 0 && !item.Final() && !r.votedFor(item):
			ids = append(ids, name.ID)
		}
	}
	return ids, final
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

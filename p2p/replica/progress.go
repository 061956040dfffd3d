package replica

import (
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// hearing is what a connected full peer has told this one.
type syncProgress struct {
	voteKey     ed25519.PublicKey // whose vote key it has proved; nil: none
	complete    bool              // it has told all that it holds
	accounts    int               // of how many of this wallet's accounts it has, the first ones
	failed      bool              // it has not, and nobody waits for that
	streamEnded bool              // it tells a wallet nothing of what comes
}

// expect notes that a peer is there, or gone. Wallets have nothing of others.
func (r *Replica) trackPeer(e p2p.PeerEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.progress, e.Peer.ID)
	if e.Joined && e.Peer.Role != p2p.RoleClient {
		r.progress[e.Peer.ID] = &syncProgress{voteKey: e.Peer.Member}
	}
}

// heardOut notes that a connected peer has told all that it holds, or that it did not. A member is
// asked again then: a wallet does not pay before members have told it.
func (r *Replica) syncEnded(peer p2p.PeerInfo, all bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.progress[peer.ID]
	if h == nil {
		return
	}
	h.complete, h.failed = all, !all
	r.changed.Notify()
	if !all && h.voteKey != nil {
		time.AfterFunc(repairInterval, func() { r.catchUpSoon(peer) })
	}
}

// silent notes that a connected peer tells this wallet nothing of what comes from now on.
func (r *Replica) streamEnded(id p2p.PeerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.progress[id]; h != nil {
		h.streamEnded = true
	}
}

// Behind reports whether this peer was away and still has to hear from all connected ones what it has
// missed. That it has from one is a change.
func (r *Replica) Behind() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	waits := false
	for _, h := range r.progress {
		if h.complete {
			return false
		}
		waits = waits || !h.failed
	}
	return waits
}

// caughtUp notes that a connected peer has told all that it holds of a wallet's first accounts.
func (r *Replica) caughtUp(id p2p.PeerID, accounts int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.progress[id]; h != nil {
		h.accounts = accounts
	}
}

// Heard reports whether connected members of the committee in office have told this peer all
// that they hold: one of them, or a quorum, so that there is no QC of which it has not heard.
func (r *Replica) Heard(quorum bool) (heard bool) {
	r.Read(func(b *fastpay.Board) { heard = r.syncedLocked(b, quorum, 0) })
	return heard
}

// AwaitMembers blocks until they have; see [Replica.Heard].
func (r *Replica) AwaitMembers(ctx context.Context, quorum bool) error {
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.syncedLocked(b, quorum, 0) })
}

// AwaitAccount blocks until a quorum of them has told all of an account that this wallet watches.
func (r *Replica) AwaitAccount(ctx context.Context, account common.Address) error {
	first := slices.Index(r.watched(), account) + 1
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.syncedLocked(b, true, first) })
}

func (r *Replica) syncedLocked(b *fastpay.Board, quorum bool, accounts int) bool {
	c := r.cfg.Rules.CommitteeAt(b.Finalized().Time)
	weight, least := uint64(0), uint64(1)
	if quorum {
		least = c.Quorum()
	}
	for _, h := range r.progress {
		if signer, member := c.Index(h.voteKey); member && h.complete && h.accounts >= accounts && !h.streamEnded {
			weight += c.Weight(signer)
		}
	}
	return weight >= least
}

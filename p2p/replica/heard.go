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
type hearing struct {
	member ed25519.PublicKey // whose vote key it has proved; nil: none
	all    bool              // it has told all that it holds
	of     int               // of how many of this wallet's accounts it has, the first ones
	mute   bool              // it has not, and nobody waits for that
	silent bool              // it tells a wallet nothing of what comes
}

// expect notes that a peer is there, or gone. Wallets have nothing of others.
func (r *Replica) expect(e p2p.PeerEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.full, e.Peer.ID)
	if e.Joined && e.Peer.Role != p2p.RoleClient {
		r.full[e.Peer.ID] = &hearing{member: e.Peer.Member}
	}
}

// heardOut notes that a connected peer has told all that it holds, or that it did not. A member is
// asked again then: a wallet does not pay before members have told it.
func (r *Replica) heardOut(peer p2p.PeerInfo, all bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.full[peer.ID]
	if h == nil {
		return
	}
	h.all, h.mute = all, !all
	r.changed.Notify()
	if !all && h.member != nil {
		time.AfterFunc(repairInterval, func() { r.catchUpSoon(peer) })
	}
}

// silent notes that a connected peer tells this wallet nothing of what comes from now on.
func (r *Replica) silent(id p2p.PeerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.full[id]; h != nil {
		h.silent = true
	}
}

// Behind reports whether this peer was away and still has to hear from all connected ones what it has
// missed. That it has from one is a change.
func (r *Replica) Behind() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	waits := false
	for _, h := range r.full {
		if h.all {
			return false
		}
		waits = waits || !h.mute
	}
	return waits
}

// caughtUp notes that a connected peer has told all that it holds of a wallet's first accounts.
func (r *Replica) caughtUp(id p2p.PeerID, accounts int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.full[id]; h != nil {
		h.of = accounts
	}
}

// Heard reports whether connected members of the committee in office have told this peer all
// that they hold: one of them, or a quorum, so that there is no QC of which it has not heard.
func (r *Replica) Heard(quorum bool) (heard bool) {
	r.Read(func(b *fastpay.Board) { heard = r.heardLocked(b, quorum, 0) })
	return heard
}

// AwaitMembers blocks until they have; see [Replica.Heard].
func (r *Replica) AwaitMembers(ctx context.Context, quorum bool) error {
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.heardLocked(b, quorum, 0) })
}

// AwaitAccount blocks until a quorum of them has told all of an account that this wallet watches.
func (r *Replica) AwaitAccount(ctx context.Context, account common.Address) error {
	first := slices.Index(r.watched(), account) + 1
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.heardLocked(b, true, first) })
}

func (r *Replica) heardLocked(b *fastpay.Board, quorum bool, accounts int) bool {
	c := r.cfg.Rules.CommitteeAt(b.Finalized().Time)
	weight, least := uint64(0), uint64(1)
	if quorum {
		least = c.Quorum()
	}
	for _, h := range r.full {
		if signer, member := c.Index(h.member); member && h.all && h.of >= accounts && !h.silent {
			weight += c.Weight(signer)
		}
	}
	return weight >= least
}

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

// syncProgress is the state of the catch-up with a connected full peer.
type syncProgress struct {
	voteKey     ed25519.PublicKey // nil unless the peer is a validator
	prepared    bool              // the function of [Replica.BeforeCatchUp] has succeeded since the peer joined
	begun       bool              // a catch-up has begun since the peer joined or omitted updates
	complete    bool              // the last catch-up succeeded
	accounts    int               // number of this wallet's leading accounts that the catch-up covered
	failed      bool              // the last catch-up failed or was skipped, so it is not pending
	streamEnded bool              // the peer has stopped pushing updates to this wallet
}

// trackPeer starts or stops tracking a peer. Clients are not tracked, because a wallet holds only its own payments.
func (r *Replica) trackPeer(e p2p.PeerEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.allowResumeLocked()
	delete(r.progress, e.Peer.ID)
	if e.Joined && e.Peer.Role != p2p.RoleClient {
		r.progress[e.Peer.ID] = &syncProgress{voteKey: e.Peer.Member}
	}
}

// BeforeCatchUp registers a function that must succeed each time that a full peer has joined, before the replica catches up
// with that peer. Call it before [Replica.Run].
func (r *Replica) BeforeCatchUp(f func(context.Context, p2p.PeerInfo) error) { r.beforeCatchUp = f }

// prepare records the start of a catch-up, and calls the function of [Replica.BeforeCatchUp] if the peer requires it.
func (r *Replica) prepare(ctx context.Context, peer p2p.PeerInfo) error {
	r.mu.Lock()
	h := r.progress[peer.ID]
	if h != nil {
		h.begun = true
	}
	needed := h != nil && !h.prepared && r.beforeCatchUp != nil
	r.mu.Unlock()
	if !needed {
		return nil
	}
	err := r.beforeCatchUp(ctx, peer)
	r.mu.Lock()
	defer r.mu.Unlock()
	h.prepared = err == nil
	return err
}

// syncEnded records whether a catch-up succeeded. A failed catch-up with a validator is retried, because a wallet does
// not pay before it has synced with validators.
func (r *Replica) syncEnded(peer p2p.PeerInfo, all bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.progress[peer.ID]
	if h == nil || all && !h.begun { // the peer has left, or the catch-up is outdated and another one follows
		return
	}
	if all {
		r.resumeBy = time.Time{}
	} else {
		r.allowResumeLocked()
	}
	h.complete, h.failed = all, !all
	r.changed.Notify()
	if !all && h.voteKey != nil {
		time.AfterFunc(repairInterval, func() { r.catchUpSoon(peer) })
	}
}

// streamResumed records that a peer pushes updates to this wallet, but has omitted earlier ones.
func (r *Replica) streamResumed(id p2p.PeerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.progress[id]; h != nil {
		*h = syncProgress{voteKey: h.voteKey, prepared: h.prepared}
	}
}

// streamEnded records that a peer has stopped pushing updates to this wallet.
func (r *Replica) streamEnded(id p2p.PeerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.progress[id]; h != nil {
		h.streamEnded = true
	}
}

// Behind reports whether no catch-up with a connected full peer has succeeded yet, and one is pending or was interrupted in
// the last 30 seconds. The end of a catch-up triggers [Replica.Changed].
func (r *Replica) Behind() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.catchingUpLocked() || time.Now().Before(r.resumeBy)
}

// resumeWait is how long a replica stays behind after an interrupted catch-up, to allow for a reconnect or a retry.
const resumeWait = 30 * time.Second

// allowResumeLocked starts resumeWait. Call it before a change that may interrupt the last pending catch-up.
func (r *Replica) allowResumeLocked() {
	if r.catchingUpLocked() {
		r.resumeBy = time.Now().Add(resumeWait)
	}
}

// catchingUpLocked reports whether a catch-up with a connected full peer is pending, and none has succeeded.
func (r *Replica) catchingUpLocked() bool {
	waits := false
	for _, h := range r.progress {
		if h.complete {
			return false
		}
		waits = waits || !h.failed
	}
	return waits
}

// caughtUp records how many of a wallet's accounts the catch-up with a peer has covered.
func (r *Replica) caughtUp(id p2p.PeerID, accounts int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.progress[id]; h != nil {
		h.accounts = accounts
	}
}

// Heard reports whether this replica has caught up with a connected validator of the active committee. If quorum is set
// it requires a quorum of them, which guarantees that the replica has seen every certified payment.
func (r *Replica) Heard(quorum bool) (synced bool) {
	r.Read(func(b *fastpay.Board) { synced = r.syncedLocked(b, quorum, 0) })
	return synced
}

// AwaitMembers blocks until [Replica.Heard] is true.
func (r *Replica) AwaitMembers(ctx context.Context, quorum bool) error {
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.syncedLocked(b, quorum, 0) })
}

// AwaitAccount blocks until this wallet has caught up with a quorum of validators on a watched account.
func (r *Replica) AwaitAccount(ctx context.Context, account common.Address) error {
	first := slices.Index(r.watched(), account) + 1
	return r.Wait(ctx, func(b *fastpay.Board) bool { return r.syncedLocked(b, true, first) })
}

func (r *Replica) syncedLocked(b *fastpay.Board, quorum bool, accounts int) bool {
	synced := quorumCounter{committee: r.cfg.Rules.CommitteeAt(b.Finalized().Time)}
	for _, h := range r.progress {
		if h.complete && h.accounts >= accounts && !h.streamEnded && synced.add(h.voteKey) {
			return true
		}
	}
	return !quorum && synced.weight > 0
}

package fastpay

import (
	"math"

	"github.com/ethereum/go-ethereum/common"
)

// Remnant holds the facts about a lane's evicted payments that decisions still require (section 4.4). Only a lane in which
// a payment has expired or opened a generation has one.
type Remnant struct {
	// Nonce is the slot after an executed payment, and Generation is that payment's restart.
	Nonce, Generation uint64
	// Promised or certified payments of Epoch at slots below Top have expired unexecuted, the last one at Until.
	Epoch, Top, Until uint64
}

// bars reports whether a payment of a committee, slot and generation may conflict with an evicted one.
func (r Remnant) bars(c *Committee, seq, restart uint64) bool {
	return r.Epoch == c.Epoch() && seq < r.Top && restart < r.Until
}

// RemnantStore stores remnants by lane id. A remnant must be durable before the log entries of its payments are deleted.
type RemnantStore interface {
	// Remnant returns the zero value for a lane that has none.
	Remnant(lane common.Hash) (Remnant, error)
	SetRemnant(lane common.Hash, r Remnant) error
}

// remnantMap is the RemnantStore of a Board that is not persisted.
type remnantMap map[common.Hash]Remnant

func (m remnantMap) Remnant(lane common.Hash) (Remnant, error) { return m[lane], nil }

func (m remnantMap) SetRemnant(lane common.Hash, r Remnant) error {
	m[lane] = r
	return nil
}

// KeepRemnants makes an empty Board keep its remnants in a store instead of in memory. A caller that replaces a log with a
// [Dump] must use it.
func (b *Board) KeepRemnants(store RemnantStore) { b.remnants = store }

// remnant returns a lane's remnant. The error wraps [TemporaryUnavailable].
func (b *Board) remnant(lane *laneRecords) (Remnant, error) {
	if lane.remnant == nil {
		r, err := b.remnants.Remnant(lane.id)
		if err != nil {
			return r, refuse(TemporaryUnavailable, "reading the lane's earlier payments: %v", err)
		}
		lane.remnant = &r
	}
	return *lane.remnant, nil
}

// maxExpired limits the promised or certified payments that are kept after they have expired.
const maxExpired = 4_096

// retireExpired makes a lane's expired payments evictable, unless a valid payment may follow them.
func (b *Board) retireExpired(lane *laneRecords) {
	var expired []*record
	valid := uint64(math.MaxUint64) // the lowest generation with a valid payment
	first, _ := lane.find(lane.nonce)
	for _, s := range lane.slots[first:] {
		for _, rec := range s.records {
			if rec.protected() && lane.expired(rec.tx) {
				expired = append(expired, rec)
			} else if rec.protected() {
				valid = min(valid, rec.tx.env.Restart)
			}
		}
	}
	for _, rec := range expired {
		b.protect(rec, func() { rec.retired = rec.tx.env.Restart < valid })
	}
}

// RetainFrom postpones the eviction of finished payments whose last change has a version or a later one, for the one reader
// that must not miss them. It has no effect with version 0, or beyond 1,048,576 finished payments.
func (b *Board) RetainFrom(version uint64) { b.unread = version }

const maxRetained = 1 << 20

// maxFailures limits the ids of evicted payments that are kept for [Board.Unfunded].
const maxFailures = 4_096

// evictFinished evicts the oldest final and expired payments beyond the limits. It stops at one that has changed after a
// version, so that readers of changes see its last stage, and at one whose remnant cannot be stored.
func (b *Board) evictFinished(version uint64) {
	if b.unread > 0 && b.settled.len+b.retired.len <= maxRetained {
		version = min(version, b.unread-1)
	}
	evict := func(list *recordList, limit int) {
		for list.len > limit && list.first.version <= version && b.keepRemnant(list.first) == nil {
			if id := list.first.tx.id; b.failed(id) {
				b.failures.Add(id, struct{}{})
			}
			b.remove(list.first)
			b.dropped.Settled++
		}
	}
	evict(&b.settled, b.limits.Settled)
	evict(&b.retired, min(b.limits.Settled, maxExpired))
}

// keepRemnant prepares the eviction of a final or expired payment.
func (b *Board) keepRemnant(rec *record) error {
	lane, env := rec.lane, &rec.tx.env
	if rec.final && (env.Restart == 0 || env.Seq+1 < lane.finalNonce || !rec.isPosition()) {
		return nil
	}
	r, err := b.remnant(lane)
	if err != nil {
		return err
	}
	switch epoch := rec.committee.Epoch(); {
	case rec.final && env.Seq >= r.Nonce:
		r.Nonce, r.Generation = env.Seq+1, env.Restart
	case rec.final:
	case epoch > r.Epoch:
		r.Epoch, r.Top, r.Until = epoch, env.Seq+1, env.ValidBefore
	case epoch == r.Epoch:
		r.Top, r.Until = max(r.Top, env.Seq+1), max(r.Until, env.ValidBefore)
	}
	lane.remnant, lane.view = &r, laneView{}
	b.paths.forks++ // cached paths may lead through it
	return b.remnants.SetRemnant(lane.id, r)
}

// isPosition reports whether the transaction that used a payment's slot has its id as the memo (section 4.1).
func (r *record) isPosition() bool {
	u := r.use()
	if u == nil || u.other == nil {
		return u != nil && u.settled(r.tx)
	}
	memo := r.tx.Lane().memoTransfer(u.other)
	return memo != nil && memo.Memo == r.tx.id
}

// Forgotten reports whether an unknown payment has expired and its lane's remnant covers it. Storing it would only evict
// another one.
func (b *Board) Forgotten(tx *Tx) bool {
	if tx.env.ValidBefore > b.chain.finalized.Time || b.records[tx.id] != nil {
		return false
	}
	r, err := b.remnants.Remnant(tx.lane)
	c, _ := b.rules.Committee(tx.env.CommitteeID) // a verified payment has a known committee
	return err == nil && tx.env.ValidBefore <= r.Until && r.bars(c, tx.env.Seq, tx.env.Restart)
}

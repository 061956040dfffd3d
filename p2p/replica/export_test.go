package replica

import (
	"context"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// TablePrefixes flushes the store, and returns the first bytes of each table's lowest and highest key.
func (s *Store) TablePrefixes() (prefixes []string, err error) {
	if err := s.db.Flush(); err != nil {
		return nil, err
	}
	levels, err := s.db.SSTables()
	for _, table := range slices.Concat(levels...) {
		prefixes = append(prefixes, string([]byte{table.Smallest.UserKey[0], table.Largest.UserKey[0]}))
	}
	return prefixes, err
}

// HoldsStepLog reports whether the step log of a payment on the Board is in memory.
func (r *Replica) HoldsStepLog(id fastpay.ID) (loaded bool) {
	r.Read(func(b *fastpay.Board) {
		i, _ := b.Item(id)
		_, loaded = i.Note().(*stepLog)
	})
	return loaded
}

// UnwrittenEvictions returns the number of evicted payments that the next saves will add to the history.
func (r *Replica) UnwrittenEvictions() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.history.deferred) - r.history.taken
}

// CompactFully moves all data to the lowest level, which holds most of an old store.
func (s *Store) CompactFully(ctx context.Context) error {
	return s.db.Compact(ctx, []byte{0}, []byte{0xff}, false)
}

// TrackPeer is the first half of [Replica.PeerEvent], which does not schedule a catch-up yet.
func (r *Replica) TrackPeer(e p2p.PeerEvent) { r.trackPeer(e) }

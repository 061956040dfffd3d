package replica

import (
	"sync"

	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
)

const (
	// maxCursors bounds the peers of which it is remembered how far this one has caught up with
	// them.
	maxCursors = 256
	// cursorStep is how many payments a peer tells a wallet of before it is asked again where
	// that ends: a wallet that comes back is named hardly more than it has missed.
	cursorStep = 1024
)

// cursors are where catching up with each peer has ended. One that comes back is asked only
// for what is new. Safe for concurrent use.
type cursors struct {
	mu      sync.Mutex // guards what follows
	byPeer  map[p2p.PeerID]cursor
	unsaved bool
}

// cursor is where catching up with a peer has ended.
type cursor struct {
	Peer   string
	At     []byte      // the peer's own
	Scope  common.Hash // see [Replica.whose]
	pushed int         // payments that the peer has told of since; not stored

	// accounts is how many of this wallet's it is of, the first ones. It is not stored: 0 stands for all.
	accounts int
}

// whose is a hash of what a list of payments depends on: the accounts that were asked for,
// everybody's if there are none, and what this peer takes for a payment at all.
func (r *Replica) scopeHash(accounts []common.Address) common.Hash {
	rules := r.cfg.Rules
	hasher := crypto.NewKeccakState()
	for _, c := range rules.Committees() {
		id := c.ID()
		hasher.Write(id[:])
	}
	for _, a := range rules.Assets() {
		least := a.MinAmount.Bytes32()
		hasher.Write(a.Address[:])
		hasher.Write(least[:])
	}
	fee := rules.MaxFee()
	limit := fee.Bytes32()
	hasher.Write(limit[:])
	for _, a := range accounts {
		hasher.Write(a[:])
	}
	return common.Hash(hasher.Sum(nil))
}

// endedAt returns where catching up with a peer has ended and for how many of the accounts, the first
// ones; nil and 0 if it was asked for something else.
func (r *Replica) resumePoint(id p2p.PeerID, accounts []common.Address) ([]byte, int) {
	known := r.cursors.get(id)
	of := len(accounts)
	if known.accounts > 0 {
		of = min(of, known.accounts)
	}
	if known.Scope != r.scopeHash(accounts[:of]) {
		return nil, 0
	}
	return known.At, of
}

func (c *cursors) get(id p2p.PeerID) cursor {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byPeer[id]
}

func (c *cursors) set(id p2p.PeerID, at cursor) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byPeer == nil || len(c.byPeer) >= maxCursors {
		c.byPeer = make(map[p2p.PeerID]cursor)
	}
	at.Peer = string(id)
	c.byPeer[id], c.unsaved = at, true
}

// told notes that a peer has told of payments, and reports whether it is time to ask it
// where that ends.
func (c *cursors) countPushed(id p2p.PeerID, payments int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, ok := c.byPeer[id]
	if !ok {
		return false // it is being caught up with
	}
	known.pushed += payments
	due := known.pushed >= cursorStep
	if due {
		known.pushed = 0
	}
	c.byPeer[id] = known
	return due
}

// save adds the cursors to a write if they have changed. What was taken in before must be
// written with it, or earlier.
func (c *cursors) save(w *Write) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.unsaved {
		return nil
	}
	all := make([]cursor, 0, len(c.byPeer))
	for _, known := range c.byPeer {
		all = append(all, known)
	}
	value, err := rlp.EncodeToBytes(all)
	if err == nil {
		err = w.Set([]byte{storekey.PeerCursors}, value)
	}
	c.unsaved = err != nil
	return err
}

// load reads what save has written. Without it everything is asked for, so that what cannot
// be read does no harm.
func (c *cursors) load(s *Store) error {
	value, err := s.Get([]byte{storekey.PeerCursors})
	if err != nil || value == nil {
		return err
	}
	var all []cursor
	if rlp.DecodeBytes(value, &all) != nil {
		return nil
	}
	c.byPeer = make(map[p2p.PeerID]cursor, len(all))
	for _, known := range all {
		c.byPeer[p2p.PeerID(known.Peer)] = known
	}
	return nil
}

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
	// maxCursors limits the peers whose sync position is remembered.
	maxCursors = 256
	// cursorStep is the number of payments that a peer pushes to a wallet before the wallet advances its cursor at that
	// peer. After a reconnect, the wallet then lists little more than it has missed.
	cursorStep = 1024
)

// cursors holds the sync position at each peer, so that a reconnect fetches only newer changes. It is safe for
// concurrent use.
type cursors struct {
	mu      sync.Mutex // guards the fields below
	byPeer  map[p2p.PeerID]cursor
	unsaved bool
}

// cursor is the position at which the last catch-up with a peer ended.
type cursor struct {
	Peer   string
	At     []byte      // the peer's opaque cursor
	Scope  common.Hash // see [Replica.scopeHash]
	pushed int         // payments that the peer has pushed since; not stored

	// accounts is the number of this wallet's accounts that the cursor covers, counted from the first. It is not
	// stored; 0 means all.
	accounts int
}

// scopeHash hashes everything that a cursor's validity depends on: the requested accounts (none means all), and the
// rules that decide which payments this peer accepts.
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

// resumePoint returns the cursor at a peer and the number of leading accounts that it covers. It returns nil and 0 if
// the cursor has another scope.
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

// countPushed counts payments that a peer has pushed, and reports whether it is time to advance the cursor.
func (c *cursors) countPushed(id p2p.PeerID, payments int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known, ok := c.byPeer[id]
	if !ok {
		return false // the first catch-up is still running
	}
	known.pushed += payments
	due := known.pushed >= cursorStep
	if due {
		known.pushed = 0
	}
	c.byPeer[id] = known
	return due
}

// save adds the cursors to w if they have changed. The payments that they cover must be written with w or earlier.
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

// load reads the stored cursors. It ignores undecodable data, because without a cursor everything is fetched again.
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

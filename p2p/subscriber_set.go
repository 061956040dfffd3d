package p2p

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxFollowed bounds the accounts that one follower may name, and maxFollowedInAll those
	// of all followers: about 100 MiB.
	maxAccounts      = 65_536
	maxTotalAccounts = 1_048_576
	// maxUntold and maxUntoldBytes bound what waits for one follower: some seconds of a busy
	// shop's payments.
	maxQueued      = 16_384
	maxQueuedBytes = 4 << 20
	// maxEarly bounds the votes that wait for the payments that they are for.
	maxEarlyVotes = 8192
)

// followers are the peers that this node tells of their accounts. Telling them only queues:
// nobody waits for a slow one. Safe for concurrent use.
type subscriberSet struct {
	metrics  *metrics
	held     fastpay.Memory // may be nil: then nobody is told of other members' votes
	relaying atomic.Int64   // followers that want the votes of all members

	mu        sync.RWMutex // guards what follows, and the accounts of each follower
	byAccount map[common.Address][]*subscriber
	byPeer    map[PeerID]*subscriber
	accounts  int

	earlyMu   sync.Mutex
	early     map[fastpay.ID][]*fastpay.Excerpt // guarded by earlyMu
	earlySize int                               // votes in it; guarded by earlyMu
}

func newSubscriberSet(m *metrics, held fastpay.Memory) *subscriberSet {
	return &subscriberSet{
		metrics: m, held: held, byAccount: make(map[common.Address][]*subscriber), byPeer: make(map[PeerID]*subscriber),
		early: make(map[fastpay.ID][]*fastpay.Excerpt),
	}
}

// add makes w the follower of its peer, in place of an earlier one, and tells it of further
// accounts from now on. Those that there is no room for are left out and counted.
func (f *subscriberSet) add(w *subscriber, accounts []common.Address, relay bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if older := f.byPeer[w.peer]; older != w {
		if older != nil {
			f.removeLocked(older)
		}
		f.byPeer[w.peer] = w
		f.metrics.subscribers.Inc()
	}
	for _, a := range accounts {
		if _, in := w.accounts[a]; in {
			continue
		}
		if len(w.accounts) == maxAccounts || f.accounts == maxTotalAccounts {
			f.metrics.dropAccount.Inc()
			continue
		}
		w.accounts[a] = struct{}{}
		f.byAccount[a] = append(f.byAccount[a], w)
		f.accounts++
	}
	f.metrics.accounts.Set(float64(f.accounts))
	if relay != w.relay {
		w.relay = relay
		f.relaying.Add(map[bool]int64{true: 1, false: -1}[relay])
	}
	w.confirm(len(w.accounts))
}

// remove forgets a follower. More than once is no error.
func (f *subscriberSet) remove(w *subscriber) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byPeer[w.peer] == w {
		f.removeLocked(w)
	}
}

func (f *subscriberSet) removeLocked(w *subscriber) {
	for a := range w.accounts {
		if f.byAccount[a] = slices.DeleteFunc(f.byAccount[a], func(other *subscriber) bool { return other == w }); len(f.byAccount[a]) == 0 {
			delete(f.byAccount, a)
		}
	}
	f.accounts -= len(w.accounts)
	if w.relay {
		f.relaying.Add(-1)
	}
	delete(f.byPeer, w.peer)
	f.metrics.subscribers.Dec()
	f.metrics.accounts.Set(float64(f.accounts))
	close(w.ended)
}

// share is what one follower is told of a batch.
type selection struct {
	indexes  []int // of its votes
	payments []*fastpay.Tx
}

// tell tells followers of votes for payments: those of the payee with the payment. With
// relay only those that want the votes of all members are told, those of the payer with the
// payment too.
func (f *subscriberSet) sendVotes(votes *fastpay.Batch, payments []*fastpay.Tx, relay bool) {
	var selections map[*subscriber]*selection
	add := func(w *subscriber, index int, tx *fastpay.Tx) {
		s := selections[w]
		if s == nil {
			if selections == nil {
				selections = make(map[*subscriber]*selection)
			}
			s = new(selection)
			selections[w] = s
		}
		if n := len(s.indexes); n == 0 || s.indexes[n-1] != index {
			s.indexes = append(s.indexes, index)
		}
		if n := len(s.payments); tx != nil && (n == 0 || s.payments[n-1] != tx) {
			s.payments = append(s.payments, tx)
		}
	}
	f.mu.RLock()
	for _, tx := range payments {
		index, ok := slices.BinarySearchFunc(votes.IDs(), tx.ID(), fastpay.ID.Cmp)
		if !ok {
			continue
		}
		for _, w := range f.byAccount[tx.Sender()] {
			if w.relay {
				add(w, index, tx)
			} else if !relay {
				add(w, index, nil)
			}
		}
		for _, w := range f.byAccount[tx.Recipient()] {
			if w.relay || !relay {
				add(w, index, tx)
			}
		}
	}
	f.mu.RUnlock()
	for w, s := range selections {
		slices.Sort(s.indexes)
		w.sendVotes(s.payments, &lazyExcerpt{votes, s.indexes}, len(s.indexes))
	}
}

// cut is a part of a batch that is cut out of it when it is sent.
type lazyExcerpt struct {
	batch   *fastpay.Batch
	indexes []int // ascending
}

// Encode returns the bytes of the excerpt.
func (c *lazyExcerpt) Encode() []byte { return c.batch.Excerpt(c.indexes).Encode() }

// refuse tells the payers' followers of refusals.
func (f *subscriberSet) sendRefusals(refusals []Refusal) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, r := range refusals {
		for _, w := range f.byAccount[r.Tx.Sender()] {
			w.sendRefusal(&r)
		}
	}
}

// relayVotes tells the followers that want the votes of all members of another one's.
func (f *subscriberSet) relayVotes(b *fastpay.Batch) {
	if f.relaying.Load() == 0 || f.held == nil {
		return
	}
	var known []*fastpay.Tx
	for i, id := range b.IDs() {
		if tx, ok := f.held.Tx(id); ok {
			known = append(known, tx)
		} else {
			f.bufferEarly(id, b.Excerpt([]int{i}))
		}
	}
	f.sendVotes(b, known, true)
}

// keep keeps a vote until its payment comes. If there is no room, all others go: sync has
// them.
func (f *subscriberSet) bufferEarly(id fastpay.ID, vote *fastpay.Excerpt) {
	f.earlyMu.Lock()
	defer f.earlyMu.Unlock()
	if f.earlySize == maxEarlyVotes {
		clear(f.early)
		f.earlySize = 0
	}
	f.early[id] = append(f.early[id], vote)
	f.earlySize++
}

// learned tells followers of votes that came before their payments.
func (f *subscriberSet) flushEarly(tx *fastpay.Tx) {
	if f.relaying.Load() == 0 {
		return
	}
	f.earlyMu.Lock()
	votes := f.early[tx.ID()]
	delete(f.early, tx.ID())
	f.earlySize -= len(votes)
	f.earlyMu.Unlock()
	if len(votes) == 0 {
		return
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, account := range []common.Address{tx.Sender(), tx.Recipient()} {
		for _, w := range f.byAccount[account] {
			for _, vote := range votes {
				if w.relay {
					w.sendVotes([]*fastpay.Tx{tx}, vote, 1)
				}
			}
		}
	}
}

// Tell tells this node's followers of payments that it has just voted for, whose votes
// those are. Payments stand in any order; those that the votes are not for are passed over.
// It does not block.
func (n *Node) Tell(votes *fastpay.Batch, payments []*fastpay.Tx) {
	n.subscribers.sendVotes(votes, payments, false)
}

// TellRefusals tells the followers of the payers of payments that this node does not vote
// for, now or ever. Each refusal has its Tx. It does not block.
func (n *Node) TellRefusals(refusals []Refusal) { n.subscribers.sendRefusals(refusals) }

package p2p

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxAccounts limits the accounts of one subscriber, and maxTotalAccounts those of all subscribers, which then take
	// about 100 MiB.
	maxAccounts      = 65_536
	maxTotalAccounts = 1_048_576
	// maxSourceAccounts is the share of one IP address.
	maxSourceAccounts = 2 * maxAccounts
	// reservedAccounts of each subscriber count toward neither of those totals, so that no party can lock out ordinary wallets.
	// The limit on connections bounds them.
	reservedAccounts = 8
	// maxQueued and maxQueuedBytes limit one subscriber's queue to a few seconds of a busy shop's payments.
	maxQueued      = 16_384
	maxQueuedBytes = 4 << 20
	// reservedQueue bytes of each queue do not count toward the limits for its address and for all subscribers.
	reservedQueue = 16 << 10
	// maxSourceFollowers limits the subscribers of one account at one IP address, because each gets a copy of every update.
	maxSourceFollowers = 16
	// maxEarlyVotes limits the buffered votes whose payments have not arrived yet.
	maxEarlyVotes = 8192
)

// subscriberSet holds the wallets that have subscribed to accounts at this node. Sending only queues an update, so a
// slow wallet delays nothing. It is safe for concurrent use.
type subscriberSet struct {
	metrics  *metrics
	held     fastpay.Memory // if nil, other validators' votes are not relayed
	pool     *fair.Pool     // of the accounts beyond reservedAccounts
	queues   *fair.Pool     // of the queued bytes beyond reservedQueue
	relaying atomic.Int64   // number of subscribers that have requested all validators' votes

	mu        sync.RWMutex // guards the fields below and each subscriber's accounts
	byAccount map[common.Address][]*subscriber
	byPeer    map[PeerID]*subscriber
	accounts  int

	earlyMu   sync.Mutex
	early     map[fastpay.ID][]*fastpay.Excerpt // guarded by earlyMu
	earlySize int                               // number of votes in early; guarded by earlyMu
}

func newSubscriberSet(m *metrics, held fastpay.Memory) *subscriberSet {
	return &subscriberSet{
		metrics: m, held: held, byAccount: make(map[common.Address][]*subscriber), byPeer: make(map[PeerID]*subscriber),
		pool: fair.NewPool(maxTotalAccounts, maxSourceAccounts), queues: fair.NewPool(32*maxQueuedBytes, 4*maxQueuedBytes),
		early: make(map[fastpay.ID][]*fastpay.Excerpt),
	}
}

// add registers w, replacing an earlier subscriber of the same peer, and subscribes it to more accounts. Accounts over
// the limits are dropped and counted.
func (f *subscriberSet) add(w *subscriber, accounts []common.Address, relay bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	select {
	case <-w.ended:
		return // a newer stream has replaced it, and its accounts have been released
	default:
	}
	if older := f.byPeer[w.peer]; older != w {
		if older != nil {
			f.removeLocked(older)
		}
		f.byPeer[w.peer], w.queues = w, f.queues
		f.metrics.subscribers.Inc()
	}
	for _, a := range accounts {
		if _, in := w.accounts[a]; in {
			continue
		}
		if len(w.accounts) == maxAccounts || f.crowded(a, w.source) || len(w.accounts) >= reservedAccounts && !f.pool.Take(w.source, 1) {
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
		if relay {
			f.relaying.Add(1)
		} else {
			f.relaying.Add(-1)
		}
	}
	w.confirm(len(w.accounts))
}

// crowded reports whether a source has used up its subscriptions of an account. The caller holds mu.
func (f *subscriberSet) crowded(account common.Address, source fair.Source) bool {
	n := 0
	for _, w := range f.byAccount[account] {
		if w.source == source {
			n++
		}
	}
	return source != fair.Local && n >= maxSourceFollowers
}

// remove unregisters a subscriber. It is idempotent.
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
	f.pool.Release(w.source, max(len(w.accounts)-reservedAccounts, 0))
	if w.relay {
		f.relaying.Add(-1)
	}
	delete(f.byPeer, w.peer)
	f.metrics.subscribers.Dec()
	f.metrics.accounts.Set(float64(f.accounts))
	w.end()
}

// selection is the part of a vote batch that one subscriber receives.
type selection struct {
	indexes  []int // positions in the batch
	payments []*fastpay.Tx
}

// sendVotes queues votes for the subscribers of each payment's payer and payee. The payee's subscribers also get the
// payment, as do the payer's if they have requested relaying. If relay is set, the votes are another validator's, and
// only subscribers that have requested relaying get them.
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

// lazyExcerpt is a part of a batch that is extracted only when it is sent.
type lazyExcerpt struct {
	batch   *fastpay.Batch
	indexes []int // ascending
}

func (c *lazyExcerpt) AppendTo(dst []byte) []byte { return c.batch.AppendExcerpt(dst, c.indexes) }

// sendRefusals queues rejections for the payers' subscribers.
func (f *subscriberSet) sendRefusals(refusals []Refusal) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, r := range refusals {
		for _, w := range f.byAccount[r.Tx.Sender()] {
			w.sendRefusal(&r)
		}
	}
}

// relayVotes queues another validator's votes for the subscribers that have requested relaying.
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

// bufferEarly buffers a vote until its payment arrives. A full buffer is cleared, because sync recovers those votes.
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

// flushEarly relays the votes that arrived before their payment.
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

// Tell pushes this validator's new votes and their payments to subscribed wallets. The payments may be in any order,
// and any that the batch does not cover are ignored. It does not block.
func (n *Node) Tell(votes *fastpay.Batch, payments []*fastpay.Tx) {
	n.subscribers.sendVotes(votes, payments, false)
}

// TellRefusals pushes this validator's temporary or permanent rejections to the payers' wallets. Each Refusal must have
// its Tx set. It does not block.
func (n *Node) TellRefusals(refusals []Refusal) { n.subscribers.sendRefusals(refusals) }

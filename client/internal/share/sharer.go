package share

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	// The remaining votes make it unnecessary to send a QC. A payee waits for them as long as the quorum took, within these
	// bounds. With a fixed delay, payees would add the most work when the validators are busiest.
	minVoteDelay, maxVoteDelay = 10 * time.Millisecond, time.Second
	// retryPause is how long a validator that has not confirmed a QC receives no further one.
	retryPause = time.Second
)

// Replica is the payee's store of verified payments.
type Replica interface {
	Read(f func(*fastpay.Board))
	Update(f func(*fastpay.Board)) error
	QuorumTime(id fastpay.ID) time.Duration
}

// Network connects to the validators. [p2p.Node] implements it.
type Network interface {
	Changed() <-chan struct{}
	Members(committee common.Hash) []p2p.MemberInfo
	Submit(ctx context.Context, to p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
}

// Sharer sends the QCs of incoming payments to their voters, until so many have confirmed a QC that one of them is
// honest: see [fastpay.Board.Shared]. Its maps are no larger than the Board.
type Sharer struct {
	replica Replica
	sent    prometheus.Counter
	due     wake.Signal // requests may be overdue
	answers chan answer

	mu        sync.Mutex // guards the fields below
	requested map[fastpay.ID]request
	nextCheck time.Time
	lag       wake.Lag // a busy payee may have the votes in its own queue

	// The goroutine of Run owns these.
	chains map[generation]*unsharedChain
	busy   map[p2p.PeerID]bool // validators with a call in progress
}

// request is a payment that waits for its remaining votes.
type request struct {
	since time.Time
	delay time.Duration // how long it waits while the CPUs are not saturated; 0 until the first check
}

// generation identifies a sequence of certified payments in which each QC also certifies the earlier payments.
type generation struct {
	lane, committee common.Hash
	restart         uint64
}

func generationOf(tx *fastpay.Tx) generation {
	return generation{tx.LaneID(), tx.CommitteeID(), tx.Envelope().Restart}
}

// unsharedChain is the highest payment of a generation that is not shared yet.
type unsharedChain struct {
	top       *fastpay.Tx
	confirmed map[int]*fastpay.Tx // the highest payment whose QC each validator has confirmed, by signer index
}

// answer lists the payments whose QCs a validator has confirmed.
type answer struct {
	from      p2p.MemberInfo
	confirmed []*fastpay.Tx
}

// New returns a Sharer that counts the payments that it sends in sent.
func New(replica Replica, sent prometheus.Counter) *Sharer {
	return &Sharer{
		replica: replica, sent: sent,
		due: wake.NewSignal(), answers: make(chan answer), requested: make(map[fastpay.ID]request),
		chains: make(map[generation]*unsharedChain), busy: make(map[p2p.PeerID]bool),
	}
}

// Share has a certified payment confirmed, unless the remaining votes arrive first. The caller must not hold the Board's lock.
func (s *Sharer) Share(id fastpay.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.requested) == 0 {
		s.scheduleCheck()
	}
	if _, known := s.requested[id]; !known {
		s.requested[id] = request{since: time.Now()}
	}
}

// scheduleCheck sets the timer for the next search for overdue requests. The caller holds mu.
func (s *Sharer) scheduleCheck() {
	s.nextCheck = time.Now().Add(minVoteDelay)
	time.AfterFunc(minVoteDelay, s.due.Notify)
}

// Run works until ctx ends or the store fails.
func (s *Sharer) Run(ctx context.Context, network Network) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for {
		peersChanged := network.Changed()
		for committee, chains := range s.open() {
			for _, m := range network.Members(committee) {
				if m.Peer == "" || s.busy[m.Peer] {
					continue
				}
				if items := s.itemsFor(m.Index, chains); len(items) > 0 {
					s.busy[m.Peer] = true
					calls.Go(func() { s.confirm(ctx, network, m, items) })
				}
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-peersChanged:
		case <-s.due:
			s.takeRequests()
		case reply := <-s.answers:
			if err := s.count(reply); err != nil {
				return err
			}
		}
	}
}

// overdue removes and returns the requested payments whose remaining votes should have arrived.
func (s *Sharer) overdue() (ids []fastpay.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lag.Observe(s.nextCheck)
	now := time.Now()
	for id, r := range s.requested {
		if r.delay == 0 {
			r.delay = max(s.replica.QuorumTime(id), minVoteDelay)
			s.requested[id] = r
		}
		if now.Sub(r.since) >= min(s.lag.Stretch(r.delay), maxVoteDelay) {
			ids = append(ids, id)
			delete(s.requested, id)
		}
	}
	if len(s.requested) > 0 {
		s.scheduleCheck()
	}
	return ids
}

// takeRequests adds the overdue payments to their chains.
func (s *Sharer) takeRequests() {
	ids := s.overdue()
	s.replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			tx, held := b.Tx(id)
			if !held || !b.Proved(id) || b.Shared(id) {
				continue
			}
			if chain := s.chains[generationOf(tx)]; chain == nil {
				s.chains[generationOf(tx)] = &unsharedChain{top: tx, confirmed: make(map[int]*fastpay.Tx)}
			} else if chain.top.Seq() < tx.Seq() {
				chain.top = tx
			}
		}
	})
}

// open removes the chains that need nothing more, and returns the others by committee.
func (s *Sharer) open() map[common.Hash][]*unsharedChain {
	chains := make(map[common.Hash][]*unsharedChain)
	s.replica.Read(func(b *fastpay.Board) {
		for key, chain := range s.chains {
			if id := chain.top.ID(); b.Shared(id) || b.Stage(id) != fastpay.StageCertified {
				delete(s.chains, key)
			} else {
				chains[key.committee] = append(chains[key.committee], chain)
			}
		}
	})
	return chains
}

// itemsFor returns one request with the QCs that a validator has voted for and not confirmed.
func (s *Sharer) itemsFor(signer int, chains []*unsharedChain) (items []fastpay.Payment) {
	s.replica.Read(func(b *fastpay.Board) {
		for _, chain := range chains {
			id := chain.top.ID()
			if len(items) == fastpay.MaxPayments || chain.confirmed[signer] == chain.top || !b.Voted(id, signer) {
				continue
			}
			if qc, held := b.QC(id); held {
				items = append(items, fastpay.Payment{Tx: chain.top, Parents: []*fastpay.QC{qc}})
			}
		}
	})
	return splitSubmits(items)[0]
}

// confirm submits QCs to a validator. A validator stores an item's QCs before it returns its vote, so the vote confirms them.
func (s *Sharer) confirm(ctx context.Context, network Network, to p2p.MemberInfo, items []fastpay.Payment) {
	reply := answer{from: to}
	for i, result := range s.submit(ctx, network, to, items) {
		if result.Certificate != nil {
			reply.confirmed = append(reply.confirmed, items[i].Tx)
		}
	}
	if len(reply.confirmed) == 0 && wake.Sleep(ctx, retryPause) != nil {
		return
	}
	select {
	case s.answers <- reply:
	case <-ctx.Done():
	}
}

// count records a validator's confirmations. Errors come from the store.
func (s *Sharer) count(reply answer) error {
	delete(s.busy, reply.from.Peer)
	return s.replica.Update(func(b *fastpay.Board) {
		for _, tx := range reply.confirmed {
			chain := s.chains[generationOf(tx)]
			committee, known := b.Rules().Committee(tx.CommitteeID())
			if chain == nil || !known {
				continue
			}
			chain.confirmed[reply.from.Index] = tx
			if shared := chain.highestShared(committee); shared != nil {
				b.NoteShared(shared.ID())
			}
		}
	})
}

// highestShared returns the highest payment that more weight has confirmed than can be dishonest, or nil.
func (u *unsharedChain) highestShared(c *fastpay.Committee) *fastpay.Tx {
	var weight uint64
	descending := func(x, y int) int { return cmp.Compare(u.confirmed[y].Seq(), u.confirmed[x].Seq()) }
	for _, signer := range slices.SortedFunc(maps.Keys(u.confirmed), descending) {
		if weight += c.Weight(signer); weight > c.Total()-c.Quorum() {
			return u.confirmed[signer]
		}
	}
	return nil
}

package share

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
)

// retryPause is how long a validator that has not confirmed a QC receives no further one.
const retryPause = time.Second

// Replica is the payee's store of verified payments.
type Replica interface {
	Read(f func(*fastpay.Board))
	Update(f func(*fastpay.Board)) error
	QuorumTime(id fastpay.ID) time.Duration
	LastVoteTime(id fastpay.ID) time.Duration
}

// Network connects to the validators. [p2p.Node] implements it.
type Network interface {
	Changed() <-chan struct{}
	Members(committee common.Hash) []p2p.MemberInfo
	Submit(ctx context.Context, to p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
}

// Sharer sends the QCs of incoming payments to their voters, until so many have confirmed a QC that one of them is
// honest: see [fastpay.Board.Shared]. Its maps are no larger than the Board and the committees.
type Sharer struct {
	replica Replica
	sent    prometheus.Counter
	waiting *voteWait
	answers chan answer

	// The goroutine of Run owns these.
	chains  map[generation]*unsharedChain
	busy    map[p2p.PeerID]time.Time         // the start of each request in progress
	took    map[string]time.Duration         // the duration of the last request to each validator, by vote key
	members map[common.Hash][]p2p.MemberInfo // by committee, until the peers change
}

// answer lists the payments whose QCs a validator has confirmed or refused.
type answer struct {
	from               p2p.MemberInfo
	confirmed, refused []*fastpay.Tx
}

// New returns a Sharer that counts the payments that it sends in sent.
func New(replica Replica, sent prometheus.Counter) *Sharer {
	return &Sharer{
		replica: replica, sent: sent,
		waiting: newVoteWait(replica.QuorumTime, replica.LastVoteTime), answers: make(chan answer), members: make(map[common.Hash][]p2p.MemberInfo),
		chains: make(map[generation]*unsharedChain), busy: make(map[p2p.PeerID]time.Time), took: make(map[string]time.Duration),
	}
}

// Share has a certified payment confirmed, unless the remaining votes arrive first. The caller must not hold the Board's lock.
func (s *Sharer) Share(id fastpay.ID) { s.waiting.add(id) }

// Run works until ctx ends or the store fails.
func (s *Sharer) Run(ctx context.Context, network Network) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	peersChanged := network.Changed()
	for {
		s.checkAbsent(network)
		requests, deferred := s.plan(network)
		for _, r := range requests {
			s.busy[r.Peer] = time.Now()
			calls.Go(func() { s.confirm(ctx, network, r.MemberInfo, splitSubmits(r.items)[0]) })
		}
		var hedge <-chan time.Time
		if deferred {
			hedge = time.After(minHedge)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-hedge:
		case <-peersChanged:
			peersChanged = network.Changed()
			clear(s.members)
		case <-s.waiting.due:
			s.takeRequests()
		case reply := <-s.answers:
			if err := s.count(reply); err != nil {
				return err
			}
		}
	}
}

// checkAbsent disables the wait for votes while a validator of the active committee is disconnected or cannot vote.
func (s *Sharer) checkAbsent(network Network) {
	var active *fastpay.Committee
	s.replica.Read(func(b *fastpay.Board) { active = b.Rules().CommitteeAt(b.Finalized().Time) })
	absent := func(m p2p.MemberInfo) bool { return !m.Votes() }
	s.waiting.setSkip(slices.ContainsFunc(s.membersOf(network, active.ID()), absent))
}

func (s *Sharer) membersOf(network Network, committee common.Hash) []p2p.MemberInfo {
	if s.members[committee] == nil {
		s.members[committee] = network.Members(committee)
	}
	return s.members[committee]
}

// takeRequests adds the overdue payments to their chains.
func (s *Sharer) takeRequests() {
	ids := s.waiting.overdue()
	s.replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			tx, held := b.Tx(id)
			if !held || !b.Proved(id) || b.Shared(id) {
				continue
			}
			if chain := s.chains[generationOf(tx)]; chain == nil {
				now := time.Now()
				s.chains[generationOf(tx)] = &unsharedChain{top: tx, confirmed: make(map[int]*fastpay.Tx), since: now, queued: now}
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

// plan returns the requests to send now, and reports whether others will be due later.
func (s *Sharer) plan(network Network) (requests []recipient, deferred bool) {
	for committee, chains := range s.open() {
		recipients := s.recipients(s.membersOf(network, committee))
		recipients = slices.DeleteFunc(recipients, func(r recipient) bool { // a validator can be in two committees
			return slices.ContainsFunc(requests, func(other recipient) bool { return other.Peer == r.Peer })
		})
		// The validators must receive the same QCs if they do not all fit into one request.
		slices.SortFunc(chains, func(a, b *unsharedChain) int { return cmp.Or(a.queued.Compare(b.queued), a.top.ID().Cmp(b.top.ID())) })
		s.replica.Read(func(b *fastpay.Board) {
			for _, chain := range chains {
				deferred = assign(b, chain, recipients) || deferred
			}
		})
		requests = append(requests, slices.DeleteFunc(recipients, func(r recipient) bool { return len(r.items) == 0 })...)
	}
	return requests, deferred
}

// confirm submits QCs to a validator. A validator stores an item's QCs before it returns its vote, so the vote confirms them.
func (s *Sharer) confirm(ctx context.Context, network Network, to p2p.MemberInfo, items []fastpay.Payment) {
	reply := answer{from: to}
	for i, result := range s.submit(ctx, network, to, items) {
		if result.Certificate != nil {
			reply.confirmed = append(reply.confirmed, items[i].Tx)
		} else {
			reply.refused = append(reply.refused, items[i].Tx)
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
	s.took[string(reply.from.Key)] = time.Since(s.busy[reply.from.Peer])
	delete(s.busy, reply.from.Peer)
	for _, tx := range reply.refused {
		if chain := s.chains[generationOf(tx)]; chain != nil {
			chain.queued = time.Now() // it must not hold up the others
		}
	}
	return s.replica.Update(func(b *fastpay.Board) {
		for _, tx := range reply.confirmed {
			chain := s.chains[generationOf(tx)]
			committee, known := b.Rules().Committee(tx.CommitteeID())
			if chain == nil || !known {
				continue
			}
			chain.confirmed[reply.from.Index] = tx
			if shared := chain.highestShared(committee); shared != nil && !b.Shared(shared.ID()) {
				chain.since, chain.queued = time.Now(), time.Now()
				b.NoteShared(shared.ID())
			}
		}
	})
}

package client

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
)

const (
	// shareDelay is how long a payee waits for the remaining votes, which make it unnecessary to send the QC.
	shareDelay = 10 * time.Millisecond
	// sharePause is how long a validator that has not confirmed a QC receives no further one.
	sharePause = time.Second
)

// sharer sends the QCs of incoming payments to their voters, until so many have confirmed a QC that one of them is
// honest: see [fastpay.Board.Shared]. Its maps are no larger than the Board.
type sharer struct {
	c       *Client
	due     wake.Signal // there are requests
	answers chan shareAnswer

	mu        sync.Mutex // guards requested
	requested map[fastpay.ID]struct{}

	// The goroutine of run owns these.
	chains map[generation]*unsharedChain
	busy   map[p2p.PeerID]bool // validators with a call in progress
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

// shareAnswer lists the payments whose QCs a validator has confirmed.
type shareAnswer struct {
	from      p2p.MemberInfo
	confirmed []*fastpay.Tx
}

func newSharer(c *Client) *sharer {
	return &sharer{
		c: c, due: wake.NewSignal(), answers: make(chan shareAnswer), requested: make(map[fastpay.ID]struct{}),
		chains: make(map[generation]*unsharedChain), busy: make(map[p2p.PeerID]bool),
	}
}

// request implements [orders.Config.Share].
func (s *sharer) request(id fastpay.ID) {
	time.AfterFunc(shareDelay, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requested[id] = struct{}{}
		s.due.Notify()
	})
}

// run works until ctx ends or the store fails.
func (s *sharer) run(ctx context.Context) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for {
		peersChanged := s.c.node.Changed()
		for committee, chains := range s.open() {
			for _, m := range s.c.node.Members(committee) {
				if m.Peer == "" || s.busy[m.Peer] {
					continue
				}
				if items := s.itemsFor(m.Index, chains); len(items) > 0 {
					s.busy[m.Peer] = true
					calls.Go(func() { s.send(ctx, m, items) })
				}
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-peersChanged:
		case <-s.due:
			s.takeRequests()
		case answer := <-s.answers:
			if err := s.count(answer); err != nil {
				return err
			}
		}
	}
}

// takeRequests adds the requested payments to their chains.
func (s *sharer) takeRequests() {
	s.mu.Lock()
	ids := s.requested
	s.requested = make(map[fastpay.ID]struct{})
	s.mu.Unlock()
	s.c.replica.Read(func(b *fastpay.Board) {
		for id := range ids {
			tx, held := b.Tx(id)
			if !held || !b.Proved(id) {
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
func (s *sharer) open() map[common.Hash][]*unsharedChain {
	chains := make(map[common.Hash][]*unsharedChain)
	s.c.replica.Read(func(b *fastpay.Board) {
		for key, chain := range s.chains {
			if id := chain.top.ID(); b.Shared(id) || !awaitsBlock(b.Stage(id)) {
				delete(s.chains, key)
			} else {
				chains[key.committee] = append(chains[key.committee], chain)
			}
		}
	})
	return chains
}

// itemsFor returns one request with the QCs that a validator has voted for and not confirmed.
func (s *sharer) itemsFor(signer int, chains []*unsharedChain) (items []fastpay.Payment) {
	s.c.replica.Read(func(b *fastpay.Board) {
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

// send submits QCs to a validator. A validator stores an item's QCs before it returns its vote, so the vote confirms them.
func (s *sharer) send(ctx context.Context, to p2p.MemberInfo, items []fastpay.Payment) {
	answer := shareAnswer{from: to}
	for i, result := range s.c.submitQCs(ctx, to, items) {
		if result.Certificate != nil {
			answer.confirmed = append(answer.confirmed, items[i].Tx)
		}
	}
	if len(answer.confirmed) == 0 && wake.Sleep(ctx, sharePause) != nil {
		return
	}
	select {
	case s.answers <- answer:
	case <-ctx.Done():
	}
}

// count records a validator's confirmations. Errors come from the store.
func (s *sharer) count(answer shareAnswer) error {
	delete(s.busy, answer.from.Peer)
	return s.c.replica.Update(func(b *fastpay.Board) {
		for _, tx := range answer.confirmed {
			chain := s.chains[generationOf(tx)]
			committee, known := b.Rules().Committee(tx.CommitteeID())
			if chain == nil || !known {
				continue
			}
			chain.confirmed[answer.from.Index] = tx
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

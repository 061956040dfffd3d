package simulator

import (
	"context"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// stranger is a peer that sends arbitrary bytes.
type stranger struct {
	world    *world
	raw      *p2ptest.Raw
	requests sync.WaitGroup
}

// newStranger returns a stranger that is connected to the reachable validators, or nil if the run has failed.
func (w *world) newStranger(name string) *stranger {
	raw, err := p2ptest.NewRaw(w.links.Host(name), w.network.File().Digest(), w.rules.Committees()[0].ID())
	if !w.must(err) {
		return nil
	}
	s := &stranger{world: w, raw: raw}
	for _, h := range w.honest(p2p.RoleValidator) {
		s.submit(h)
	}
	return s
}

func (s *stranger) close() {
	s.requests.Wait()
	s.world.must(s.raw.Close())
}

// wirePayment is an item of a tx message or a submit request.
type wirePayment struct {
	Tx      rlp.RawValue
	Parents []rlp.RawValue
}

// deliver sends a payment to some validators, with some of the QCs that it depends on. It does nothing if p is nil.
func (s *stranger) deliver(d dice, p *payment, to []*host) {
	if p == nil {
		return
	}
	item := wirePayment{Tx: p.tx.Encode()}
	s.world.locked(func() {
		for _, id := range some(d, append([]fastpay.ID{p.Prev}, p.Parents...), 70) {
			if known := s.world.payments.byID[id]; known != nil && len(item.Parents) < fastpay.MaxParents {
				if qc := known.qc(); qc != nil {
					item.Parents = append(item.Parents, qc.Encode())
				}
			}
		}
	})
	if d.chance(15) {
		s.publish(p.CommitteeID, "tx", []wirePayment{item})
		return
	}
	for _, h := range to {
		s.submit(h, &item)
	}
}

func (s *stranger) publish(committee common.Hash, kind string, value any) {
	data, err := rlp.EncodeToBytes(value)
	if s.world.must(err) {
		s.world.must(s.raw.PublishValue(context.Background(), fastpay.TopicPrefix(committee)+"/"+kind, data))
	}
}

// submit connects to a validator, and sends it the items, if there are any. It does not wait.
func (s *stranger) submit(to *host, items ...*wirePayment) {
	w, link := s.world, s.world.links.Host(to.name)
	s.requests.Go(func() {
		ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
		defer cancel()
		if err := s.raw.Connect(ctx, link.Addr()); err != nil || len(items) == 0 {
			return // the validator may be down
		}
		request, err := rlp.EncodeToBytes(items)
		w.must(err)
		asked := time.Now()
		response, err := s.raw.Request(ctx, link.PeerID(), "/allegro/submit/2", request)
		if err != nil {
			w.count("unanswered requests")
			return
		}
		var results []struct {
			ID           common.Hash
			Certificates []rlp.RawValue
			Rejects      []struct {
				Code, Text string
				Retryable  bool
			}
		}
		if w.must(rlp.DecodeBytes(response, &results)) && len(results[0].Rejects) > 0 {
			w.count("code: " + results[0].Rejects[0].Code)
			w.log("%s refuses %s: %s", to.name, short(results[0].ID), results[0].Rejects[0].Text)
			w.locked(func() { w.checkRepeatedVote(to, w.payments.byID[results[0].ID], asked) })
		}
	})
}

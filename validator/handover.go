package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxHandover is the number of payments that are handed to the node together, in addition to their closures.
	maxHandover = 256
	// maxProbe replaces maxHandover while the node accepts nothing.
	maxProbe = 8
)

// handover is a payment on its way to the node, in a group of others.
type handover struct {
	u *unsettled
	// wave is the place among the group's waves: a payment from another lane that this one
	// may need the money of is with the node before this one goes there. What is below in
	// its own lane need not be, since nonces keep the order.
	wave   int
	after  []*handover // what must not fail
	raw    []byte
	start  time.Time
	result string // empty until it is known
	err    error
}

// sender is a [Chain] that takes many transactions at once.
type sender interface {
	// SendAll submits transactions in order, and returns a hash and an error for each.
	SendAll(ctx context.Context, raws [][]byte) ([]common.Hash, []error)
}

// submitDirect hands the ready payments to the node as transactions of their own, and reports whether it accepted any.
func (s *settler) submitDirect(ctx context.Context) (handed bool) {
	for ctx.Err() == nil && !s.paused() {
		most := maxHandover
		if s.subBlock != nil {
			most = 1 // what goes next depends on what went
		} else if s.probing {
			most = maxProbe
		}
		var some []*unsettled
		for u := range s.ready() {
			s.dequeue(u)
			if some = append(some, u); len(some) == most {
				break
			}
		}
		if len(some) == 0 {
			break
		}
		group := s.gather(some)
		accepted := s.handOver(ctx, group, s.head)
		if len(group) > 0 {
			s.probing = !accepted && !slices.ContainsFunc(group, func(h *handover) bool { return !affectsAll(h.err) })
			if s.probing {
				s.pauseFor(settleInterval)
			}
		}
		for _, u := range some {
			if !s.inFlight(u) {
				s.lookAgain(u, u.retry)
			}
		}
		handed = handed || accepted
	}
	return handed
}

// affectsAll reports whether the error of one submission would be that of any other payment too.
func affectsAll(err error) bool {
	return errors.Is(err, tempo.ErrOutbid) || errors.Is(err, tempo.ErrUnreachable) || errors.Is(err, errDry) || errors.Is(err, errNextBlock)
}

// gather collects payments and their closures, in an order in which each can execute. Where the chain keeps no order, it
// leaves out payments that wait for one of another lane. With sub-block lanes it leaves out those of other members' nodes.
func (s *settler) gather(payments []*unsettled) []*handover {
	var group []*handover
	held := make(map[fastpay.ID]*handover)
	s.v.replica.Read(func(b *fastpay.Board) {
		for _, u := range payments {
			if held[u.tx.ID()] != nil {
				continue
			}
			var below []*handover
			order := s.closure(b, u, func(id fastpay.ID) bool {
				if h := held[id]; h != nil {
					below = append(below, h)
					return true
				}
				return s.subBlock == nil && s.lately(id)
			})
			if len(order) == 0 {
				continue
			}
			for _, tx := range s.fitting(b, order, u) {
				h := &handover{u: s.track(b, tx), after: below}
				for _, other := range below {
					h.wave = max(h.wave, other.wave)
				}
				for _, other := range below {
					if other.wave == h.wave && other.u.tx.LaneID() != tx.LaneID() {
						h.wave++
						break
					}
				}
				held[tx.ID()] = h
				group = append(group, h)
				below = []*handover{h}
			}
			if held[u.tx.ID()] == nil && s.subBlock == nil {
				u.retry = s.v.cfg.Now().Add(settleInterval) // it waits for a receipt, and so do the payments that depend on it
			}
		}
	})
	return group
}

// fitting returns what of a closure may be handed over now.
func (s *settler) fitting(b *fastpay.Board, order []*fastpay.Tx, u *unsettled) []*fastpay.Tx {
	if s.subBlock != nil {
		seat := s.v.engine.seats.of(u.tx.CommitteeID())
		order = s.subBlock.next(fastpay.AtHome(order, seat.committee, seat.index), s.lately)
	}
	if s.v.cfg.Settlement.InOrder {
		return order
	}
	return b.ByNonce(order)
}

// handOver sends a group wave by wave, at a block, and reports whether the node has any of
// it. What stands on a payment that the node did not take stays here.
func (s *settler) handOver(ctx context.Context, group []*handover, at fastpay.Block) (handed bool) {
	for wave := 0; len(group) > 0; wave++ {
		var now, rest []*handover
		for _, h := range group {
			switch {
			case h.held():
			case h.wave > wave:
				rest = append(rest, h)
			case s.sign(ctx, h, at):
				now = append(now, h)
			}
		}
		s.send(ctx, now)
		if ctx.Err() != nil {
			return handed
		}
		for _, h := range now {
			h.checkGap()
			handed = handed || h.err == nil
			s.note(h)
		}
		s.markQueued(now)
		group = rest
	}
	return handed
}

// errAboveGap means that the node holds a payment which it may drop instead of executing it.
var errAboveGap = errors.New("the node received the payment before its predecessor")

// checkGap fails a submission that the node accepted although one below it failed. A node that executes in order of
// arrival drops such a payment with the next block, so it counts as sent only once the node accepts it as new.
func (h *handover) checkGap() {
	switch {
	case h.err != nil:
	case h.held():
		h.result, h.u.aboveGap = "error", true
	case h.result == "known" && h.u.aboveGap:
		h.err = errAboveGap
	default:
		h.u.aboveGap = false
	}
}

// held reports whether what h stands on did not reach the node.
func (h *handover) held() bool {
	for _, below := range h.after {
		if below.err != nil {
			h.err = below.err
			return true
		}
	}
	return false
}

// sign adds the sponsor's signature to a payment, and notes why it cannot.
func (s *settler) sign(ctx context.Context, h *handover, at fastpay.Block) bool {
	h.start = s.v.cfg.Now()
	h.result, h.err = s.prepare(ctx, h, at)
	if h.err != nil && ctx.Err() == nil {
		s.note(h)
	}
	return h.err == nil
}

func (s *settler) prepare(ctx context.Context, h *handover, at fastpay.Block) (result string, err error) {
	tx := h.u.tx
	seat := s.v.engine.seats.of(tx.CommitteeID())
	if seat == nil {
		return "error", fmt.Errorf("payment %s is of a committee this validator is not in", tx.ID())
	}
	if err := s.checkVoided(ctx, h.u, seat.committee); err != nil {
		s.backOff(h.u, h)
		return "skipped", err
	}
	chainTx := tx.Transaction(seat.committee)
	if err = s.sponsor.sign(ctx, chainTx, tx.Sender(), at); err != nil {
		return unpaid(err), err
	}
	h.raw = chainTx.Encode()
	return "", nil
}

// unpaid is the result of an attempt that the sponsor did not sign.
func unpaid(err error) string {
	switch {
	case errors.Is(err, errDry):
		return "sponsor_dry"
	case errors.Is(err, errNextBlock):
		return "next_block"
	}
	return "error"
}

// send submits signed payments, in order, and notes the node's answers.
func (s *settler) send(ctx context.Context, group []*handover) {
	if len(group) == 0 {
		return
	}
	var errs []error
	if chain, many := s.v.cfg.Chain.(sender); many {
		raws := make([][]byte, len(group))
		for i, h := range group {
			raws[i] = h.raw
		}
		_, errs = chain.SendAll(ctx, raws)
	} else {
		for _, h := range group {
			_, err := s.v.cfg.Chain.Send(ctx, h.raw)
			errs = append(errs, err)
		}
	}
	for i, h := range group {
		h.answered(errs[i])
	}
}

// answered takes over what the node said.
func (h *handover) answered(err error) {
	switch {
	case err == nil:
		h.result = "ok"
	case errors.Is(err, tempo.ErrCheckNonce):
		h.result = "known" // the node has it, or its slot is used: the lane's nonce tells
	case errors.Is(err, tempo.ErrOutbid):
		h.result, h.err = outbid, err
	default:
		h.result, h.err = "error", err
	}
	h.raw = nil
}

// note counts an attempt and tells what came of it.
func (s *settler) note(h *handover) {
	now, id := s.v.cfg.Now(), h.u.tx.ID()
	s.v.traceSettlement(id, h.start, h.result, h.err)
	s.v.metrics.submitted.WithLabelValues(h.result).Inc()
	s.v.submissions.note(id, now, h.result, h.err)
	s.tell(h.u, h.result, h.err)
	if h.u.tried = true; h.err != nil {
		return
	}
	if h.u.backoff >= waiveAfter {
		s.v.admission.resume(id)
	}
	h.u.sent, h.u.backoff, h.u.obstacle = s.mark(), 0, nil
	if s.lister == nil {
		s.lookAgain(h.u, now.Add(s.patience()))
	}
	if s.subBlock != nil {
		s.subBlock.waiting[id] = true
	}
}

// markQueued tells the Board what the node has.
func (s *settler) markQueued(group []*handover) {
	if len(group) == 0 {
		return
	}
	err := s.v.replica.Update(func(b *fastpay.Board) {
		for _, h := range group {
			if h.err == nil {
				b.MarkQueued(h.u.tx.ID())
			}
		}
	})
	if err != nil {
		logger.Errorw("evidence was not stored", "error", err)
	}
}

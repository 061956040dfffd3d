package validator

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// maxHandover is the number of payments that are handed to the node together, beside what
// they stand on.
const maxHandover = 256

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

// gather collects payments and what they stand on, in an order in which each can execute.
// Where the chain keeps no order, only what waits for no payment of another lane; with sub-block lanes,
// only what goes through this member's node. Of a payment nothing is collected while a part
// of what it stands on is unknown or not certified.
func (s *settler) gather(ids []fastpay.ID) []*handover {
	var group []*handover
	held := make(map[fastpay.ID]*handover)
	s.v.replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			if held[id] != nil {
				continue
			}
			var below []*handover
			order, complete := b.PendingClosureBut(id, math.MaxInt, func(id fastpay.ID) bool {
				if h := held[id]; h != nil {
					below = append(below, h)
					return true
				}
				return s.subBlock == nil && s.lately(id)
			})
			if !complete {
				continue
			}
			for _, tx := range s.fitting(b, order, id) {
				h := &handover{u: s.track(tx, b.Latest()), after: below}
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
		}
	})
	return group
}

// fitting returns what of a closure may be handed over now.
func (s *settler) fitting(b *fastpay.Board, order []*fastpay.Tx, id fastpay.ID) []*fastpay.Tx {
	if s.subBlock != nil {
		seat := s.v.engine.seats.of(s.open[id].tx.CommitteeID())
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
			if h.err == nil && h.held() {
				h.result = "error" // it was taken above a gap in its lane, where nodes may drop it
			}
			handed = handed || h.err == nil
			s.note(h)
		}
		s.markQueued(now)
		group = rest
	}
	return handed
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

// sign adds the sponsor's signature to a payment, and notes why it cannot. A payment counts
// against its payer's hour once, however often it is sent.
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
	if !s.sponsors(h.u) {
		return "payer_limit", errPayerLimit
	}
	seat := s.v.engine.seats.of(tx.CommitteeID())
	if seat == nil {
		return "error", fmt.Errorf("payment %s is of a committee this validator is not in", tx.ID())
	}
	chainTx := tx.Transaction(seat.committee)
	if err = s.sponsor.sign(ctx, chainTx, tx.Sender(), at); err != nil {
		return unpaid(err), err
	}
	h.raw = chainTx.Encode()
	return "", nil
}

// sponsors reports whether the fee of a payment is paid here, and counts it against its payer's hour.
func (s *settler) sponsors(u *unsettled) bool {
	u.sponsored = u.sponsored || s.payers.allow(u.tx.Sender(), s.v.cfg.Now())
	return u.sponsored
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
	if h.err != nil {
		return
	}
	h.u.lastSent, h.u.sentAt = now, s.height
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

package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/parallel"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

const (
	// maxGroup is the number of payments that are sent together, not counting their closures.
	maxGroup = 256
	// maxProbe replaces maxGroup while the node accepts nothing.
	maxProbe = 8
	// maxGatherTime is the longest pause after a submission. The pause is also at most a tenth of the block time.
	maxGatherTime = 100 * time.Millisecond
	// transferGas is the approximate gas of a payment between known accounts.
	transferGas = 50_000
)

// paymentLane is the capacity of Tempo's payment lane. A slow node passes on whole groups at long intervals, so the rate
// is averaged over many blocks.
var paymentLane = capacity{blockGas: 420_000_000, minWindow: 2, maxWindow: 128}

// direct is the strategy for payment lanes: each payment is its own transaction, whose gas the sponsor pays.
type direct struct {
	*Settler
	cores    parallel.Pool
	probing  bool                     // the node refused the whole last group for a reason that affects all payments
	outflows map[common.Hash]*outflow // by lane, since the newest block
}

func newDirect(s *Settler) *direct {
	return &direct{Settler: s, cores: parallel.NewPool(), outflows: make(map[common.Hash]*outflow)}
}

func transactionCost(_ *fastpay.Rules, c *fastpay.Committee, e fastpay.Envelope, _ int) *uint256.Int {
	return tempo.Fee(c.Gas().Limit, &e.MaxFee)
}

func (d *direct) follow(b *fastpay.Board) {
	if b.Latest() != d.head {
		clear(d.outflows)
	}
}

func (d *direct) hasTurn(u *unsettled, seat Seat) bool { return d.hasRotatingTurn(u, seat) }

func (d *direct) turnsSince(m mark) uint64 { return d.elapsedTurns(m) }

func (d *direct) inFlight(u *unsettled) (until time.Time, ok bool) {
	if !u.wasSent() || d.turnsSince(u.sent) > 0 {
		return time.Time{}, false
	}
	return u.sent.time.Add(d.turnLength()), true
}

func (d *direct) gatherTime() time.Duration { return min(d.cfg.BlockTime/10, maxGatherTime) }

func (d *direct) expectedGas(*fastpay.Tx) uint64 { return transferGas }

// creditDelay allows a turn for each level, because a payment waits for the receipts of its credits.
func (d *direct) creditDelay() time.Duration {
	if d.cfg.InOrder {
		return 0
	}
	return 2 * d.cfg.BlockTime
}

// submit returns after a block time even if payments remain, so that the settler keeps following the Board. The other
// validators are then presumably behind too, so the turns of later payments are extended. Taking those over would only
// send them twice.
func (d *direct) submit(ctx context.Context) (accepted bool) {
	for start := d.cfg.Now(); ctx.Err() == nil && !d.paused(); {
		limit := maxGroup
		if d.probing {
			limit = maxProbe
		}
		payments := d.take(limit)
		if len(payments) == 0 {
			break
		}
		unsent := slices.DeleteFunc(slices.Clone(payments), (*unsettled).wasSent)
		accepted = d.submitGroup(ctx, payments, d.gather(payments)) || accepted
		if d.cfg.Now().Sub(start) >= d.cfg.BlockTime {
			// Each payment counts once. One that is retried forever would otherwise extend the turns forever.
			if i := slices.IndexFunc(unsent, (*unsettled).wasSent); i >= 0 {
				d.extendTurns(unsent[i].order)
			}
			break
		}
	}
	return accepted
}

// submitGroup sends the group that was gathered for some payments, and reschedules the payments that remain. It reports
// whether the node accepted any transaction.
func (d *direct) submitGroup(ctx context.Context, payments []*unsettled, group []*attempt) bool {
	accepted := d.sendWaves(ctx, group, d.head)
	if len(group) > 0 {
		d.probing = !accepted && !slices.ContainsFunc(group, func(h *attempt) bool { return !affectsAll(h.err) })
		if d.probing {
			d.pauseFor(settleInterval)
		}
	}
	for _, u := range payments {
		if !d.isInFlight(u) {
			d.setTimer(u, u.retry)
		}
	}
	return accepted
}

// affectsAll reports whether any other payment would fail with the same error.
func affectsAll(err error) bool {
	return errors.Is(err, tempo.ErrOutbid) || errors.Is(err, tempo.ErrUnreachable) || errors.Is(err, errSponsorEmpty) || errors.Is(err, errAwaitBlock)
}

// gather returns attempts for payments and their closures, in an order in which they can execute. If the chain does not
// keep the order of submission, it omits payments that wait for a parent in another lane.
func (d *direct) gather(payments []*unsettled) []*attempt {
	var group []*attempt
	held := make(map[fastpay.ID]*attempt)
	d.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, u := range payments {
			if held[u.tx.ID()] != nil {
				continue
			}
			var below []*attempt
			var dependencies []fastpay.ID // they include the credits that predecessors cite
			order := d.closure(b, u, func(id fastpay.ID) bool {
				if id != u.tx.ID() {
					dependencies = append(dependencies, id)
				}
				if h := held[id]; h != nil {
					below = append(below, h)
					return true
				}
				return d.isInFlightID(id)
			})
			if len(order) == 0 {
				continue
			}
			for _, tx := range d.executable(b, order) {
				h := d.dependent(b, tx, below)
				held[tx.ID()] = h
				group, below = append(group, h), []*attempt{h}
			}
			if held[u.tx.ID()] == nil {
				d.awaitReceipt(u, d.cfg.Now().Add(settleInterval))
				d.awaitRead(b, u, dependencies...)
			}
		}
	})
	return group
}

// executable returns the part of a closure that can be sent now. If the chain does not keep the order of submission,
// only nonces order transactions, so a payment must wait for the receipts of its parents in other lanes.
func (d *direct) executable(b *fastpay.Board, order []*fastpay.Tx) []*fastpay.Tx {
	if d.cfg.InOrder {
		return order
	}
	return b.ByNonce(order)
}

// dependent returns an attempt for a payment that depends on other attempts, in the first wave that allows for them. A probe
// leaves the first wave to the payments that depend on none, so that a refusal does not cost a signature for each dependent.
func (d *direct) dependent(b *fastpay.Board, tx *fastpay.Tx, after []*attempt) *attempt {
	item, held := b.Item(tx.ID())
	h := &attempt{payment: d.track(b, tx), promised: held && item.Promised(), after: after}
	for _, other := range after {
		wave := other.wave
		if other.payment.tx.LaneID() != tx.LaneID() || d.probing && wave == 0 {
			wave++
		}
		h.wave = max(h.wave, wave)
	}
	return h
}

// sendWaves sends a group wave by wave, and reports whether the node accepted any of it. It does not send payments that
// depend on a failed one. at is the block at which the sponsor's balance is checked.
func (d *direct) sendWaves(ctx context.Context, group []*attempt, at fastpay.Block) (accepted bool) {
	for wave := 0; len(group) > 0; wave++ {
		var now, rest []*attempt
		for _, h := range group {
			switch {
			case h.blocked():
			case h.wave > wave:
				rest = append(rest, h)
			default:
				now = append(now, h)
			}
		}
		d.markVoided(ctx, now)
		now = d.signAll(ctx, now, at)
		d.send(ctx, now)
		if ctx.Err() != nil {
			return accepted
		}
		for _, h := range now {
			h.checkGap()
			if d.record(h); h.err == nil {
				accepted = true
				d.setTimer(h.payment, d.cfg.Now().Add(d.turnLength()))
			}
		}
		d.markQueued(now)
		group = rest
	}
	return accepted
}

// errAboveGap means that the node holds a payment that it may drop instead of executing it.
var errAboveGap = errors.New("the node received the payment before its predecessor")

// checkGap fails an attempt that the node accepted although its predecessor failed. A node that executes in order of
// arrival drops such a payment with the next block, so it counts as sent only once the node accepts it as new.
func (h *attempt) checkGap() {
	switch {
	case h.err != nil:
	case h.blocked():
		h.result, h.payment.aboveGap = "error", true
	case h.result == "known" && h.payment.aboveGap:
		h.err = errAboveGap
	default:
		h.payment.aboveGap = false
	}
}

// blocked reports whether an attempt that h depends on has failed, and copies that error to h.
func (h *attempt) blocked() bool {
	for _, below := range h.after {
		if below.err != nil {
			h.err = below.err
			return true
		}
	}
	return false
}

// signAll adds the sponsor's signature to the payments of a wave, or records why it cannot. It returns the signed ones in
// the memory of wave. The fees are reserved in order, and the signatures are then computed on all cores.
func (d *direct) signAll(ctx context.Context, wave []*attempt, at fastpay.Block) []*attempt {
	for _, h := range wave {
		if !h.blocked() {
			h.start = d.cfg.Now()
			h.result, h.err = d.prepare(ctx, h, at)
		}
	}
	d.cores.Each(len(wave), func(i int) {
		if h := wave[i]; h.err == nil {
			if h.raw, h.err = d.sponsor.sign(h.payment.tx, h.committee); h.err != nil {
				h.result = "error"
			}
		}
	})
	signed := wave[:0]
	for _, h := range wave {
		if h.err == nil && !h.blocked() {
			signed = append(signed, h)
		} else if h.result != "" && ctx.Err() == nil { // a blocked attempt has no result of its own
			d.record(h)
		}
	}
	return signed
}

// prepare reserves the fee for an attempt. result is the label of a failure.
func (d *direct) prepare(ctx context.Context, h *attempt, at fastpay.Block) (result string, err error) {
	tx := h.payment.tx
	seat, seated := d.cfg.Seat(tx.CommitteeID())
	if !seated {
		return "error", fmt.Errorf("payment %s belongs to a committee that does not include this validator", tx.ID())
	}
	if h.voided != nil {
		d.backOff(h.payment, h)
		return "skipped", h.voided
	}
	h.committee = seat.Committee
	if err = d.sponsor.reserve(ctx, transactionCost(d.cfg.Rules, h.committee, tx.Envelope(), len(tx.Signature())), at); err != nil {
		return sponsorResult(err), err
	}
	return "", nil
}

// send submits signed payments in order, and records the node's responses.
func (d *direct) send(ctx context.Context, group []*attempt) {
	if len(group) == 0 {
		return
	}
	var errs []error
	if d.cfg.Sender != nil {
		raws := make([][]byte, len(group))
		for i, h := range group {
			raws[i] = h.raw
		}
		_, errs = d.cfg.Sender.SendAll(ctx, raws)
	} else {
		for _, h := range group {
			_, err := d.cfg.Chain.Send(ctx, h.raw)
			errs = append(errs, err)
		}
	}
	for i, h := range group {
		h.setResult(errs[i])
	}
}

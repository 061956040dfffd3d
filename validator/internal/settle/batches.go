package settle

import (
	"context"
	"errors"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxPending bounds the number of one validator's pending batches.
	maxPending = 32
	// minBatchGas is the lower limit for halving. It covers one payment to a new payee.
	minBatchGas = 500_000
	// highRaise is the number of doublings from which the tip is reported as a problem.
	highRaise = 3
)

// errReverted is the result of a payment whose batch reverted.
var errReverted = errors.New("the payment's batch reverted")

// batch is a settlement transaction that the node has accepted.
type batch struct {
	hash     common.Hash
	gas      uint64 // its limit
	needs    uint64 // the part of the limit that its payments account for
	expected uint64 // see [vaultlist.List.ExpectedGas]
	expires  uint64 // chain time
	since    mark   // when it was sent, or last waited for other batches of the network
	payments []*unsettled
}

// addAccounts adds the payers and payees of the batch to a set.
func (b *batch) addAccounts(set map[fastpay.Lane]bool) {
	for _, u := range b.payments {
		set[u.tx.Lane()], set[payeeOf(u.tx)] = true, true
	}
}

// window returns the bound on the expected gas of all validators' pending batches. It is two blocks, because a batch that is sent
// after one block may miss the next, but no more than the chain executes in half of a batch's lifetime.
func (l *vaultBatcher) window() uint64 {
	blocks := min(2, tempo.PayerTxLifetime/l.cfg.BlockTime.Seconds()/2)
	return uint64(blocks * vaultlist.BlockGas)
}

// hasRoom reports whether another batch may be sent. Under congestion each validator's share of the window is its share
// of the open payments.
func (l *vaultBatcher) hasRoom() bool {
	gas, own := uint64(0), l.queue.Len()
	for _, b := range l.pending {
		gas, own = gas+b.expected, own+len(b.payments)
	}
	share := l.window()
	if l.load.congested() && own < len(l.open) {
		share = share * uint64(own) / uint64(len(l.open))
	}
	return len(l.pending) == 0 || len(l.pending) < maxPending && gas < share
}

// review ends the pending batches that a block has executed or that blocks have omitted for a turn.
func (l *vaultBatcher) review(ctx context.Context) {
	if l.head.Number != l.reviewed {
		l.reviewed = l.head.Number
		l.pending = slices.DeleteFunc(l.pending, func(b *batch) bool {
			settled := !slices.ContainsFunc(b.payments, l.isOpen)
			if settled {
				l.maxGas = min(l.maxGas+l.maxGas/2, vaultlist.DefaultMaxGas)
			}
			return settled
		})
		l.readReceipts(ctx)
		l.extendWait()
	}
	if i := slices.IndexFunc(l.pending, func(b *batch) bool { return l.turnsSince(b.since) > 0 }); i >= 0 {
		l.missed = l.pending[i].gas
		l.halve(l.missed)
		l.abandon(i) // later batches may depend on it
	}
	if len(l.open) == 0 {
		l.maxGas = vaultlist.DefaultMaxGas
		l.missed, l.outbid = 0, false
		if l.turnsSince(l.priced) > 1 {
			l.raise.Store(0)
		}
	}
}

func (l *vaultBatcher) isOpen(u *unsettled) bool { return l.open[u.tx.ID()] == u }

// readReceipts ends the batches that were executed but still have open payments: the batch reverted, or the vault
// skipped those payments. In both cases the payments are simulated before they are sent again.
func (l *vaultBatcher) readReceipts(ctx context.Context) {
	if l.cfg.Blocks == nil || len(l.pending) == 0 {
		return
	}
	hashes := make([]common.Hash, len(l.pending))
	for i, b := range l.pending {
		hashes[i] = b.hash
	}
	receipts, err := l.cfg.Blocks.Receipts(ctx, hashes)
	if l.cfg.CountRead("receipt", err); err != nil {
		logger.Debugw("reading the receipts of batches failed", "error", err)
		return
	}
	var waiting []*batch
	for i, b := range l.pending {
		switch r := receipts[i]; {
		case !r.Found:
			waiting = append(waiting, b)
		case r.BlockNumber > l.head.Number: // the Board has yet to see that block
			b.since = l.mark()
			waiting = append(waiting, b)
		case r.Success:
			l.requeue(b)
		default:
			l.reverted(b)
		}
	}
	l.pending = waiting
}

// reverted ensures that a reverted batch is not sent again unchanged: it is split, or its only payment gets more gas.
func (l *vaultBatcher) reverted(b *batch) {
	logger.Warnw("a settlement batch reverted", "hash", b.hash, "payments", len(b.payments), "gas", b.gas)
	l.requeue(b)
	if u := b.payments[0]; len(b.payments) == 1 {
		u.reverts++
		l.skip(&attempt{payment: u, start: u.turn.time}, "error", errReverted)
		return
	}
	l.maxGas = min(l.maxGas, b.needs/2)
}

// extendWait restarts the wait of pending batches if the network's own payments used much of the newest block. Those
// payments are not outbid unless a deadline is near.
func (l *vaultBatcher) extendWait() {
	if l.load.included < vaultlist.BlockGas/3 {
		return
	}
	l.requeueExpired()
	for _, b := range l.pending {
		if !slices.ContainsFunc(b.payments, func(u *unsettled) bool { return l.timeLeft(u) <= l.cfg.urgency() }) {
			b.since = l.mark()
		}
	}
}

// requeueExpired ends the expired batches, and the later ones that may depend on them. The others stay pending, because the chain
// would charge for both them and their replacements.
func (l *vaultBatcher) requeueExpired() {
	var waiting []*batch
	accounts := make(map[fastpay.Lane]bool)
	for _, b := range l.pending {
		if b.expires <= l.head.Time || slices.ContainsFunc(b.payments, func(u *unsettled) bool { return accounts[u.tx.Lane()] }) {
			b.addAccounts(accounts)
			l.requeue(b)
			l.missed = b.gas // other parties may have taken most of the blocks
		} else {
			waiting = append(waiting, b)
		}
	}
	l.pending = waiting
}

// halve makes the next batches half as large as one with the given gas limit.
func (l *vaultBatcher) halve(gas uint64) {
	l.maxGas = min(l.maxGas, max(min(l.maxGas, gas)/2, minBatchGas))
}

// abandon stops waiting for the pending batches from an index on.
func (l *vaultBatcher) abandon(from int) {
	for _, b := range l.pending[from:] {
		l.requeue(b)
	}
	l.pending = l.pending[:from]
}

// requeue returns the open payments of a batch to the queue.
func (l *vaultBatcher) requeue(b *batch) {
	for _, u := range b.payments {
		if u.sent = (mark{}); l.isOpen(u) {
			l.schedule(u)
		}
	}
}

// tipRaise returns the number of tip doublings for a payment that other transactions have displaced: one for each
// missed turn, and enough to reach the highest tip in the last turn before the deadline.
func tipRaise(missed, left uint64) int {
	return int(max(min(missed, tempo.MaxRaise), tempo.MaxRaise-min(left, tempo.MaxRaise)))
}

// reprice sets the tip, at most once per turn. The tip rises only if a batch was omitted and unrelated transactions
// took its space, and it falls when they no longer do. first is the payment at the front of the queue.
func (l *vaultBatcher) reprice(ctx context.Context, first *unsettled) {
	raise := int(l.raise.Load())
	stalled := min(first.turns, l.turnsSince(l.lastBlock)) // turns in which other validators had no success either
	passedOver := first.turns > 0 && first.backoff == 0    // blocks may have had room only for smaller batches
	leftOut := l.missed > 0 || l.outbid || stalled > 0 || passedOver
	if !leftOut && raise == 0 || l.turnsSince(l.priced) == 0 {
		return
	}
	full, foreign := l.inspectBlock(ctx, max(l.missed, minBatchGas))
	switch {
	case l.outbid || leftOut && full && (foreign || l.timeLeft(first) <= l.cfg.urgency()):
		raise = tipRaise(max(uint64(raise)+1, stalled), uint64(max(l.timeLeft(first), 0)/l.turnLength()))
		l.abandon(0) // the next batch overtakes them
	case !full:
		raise = 0
	case !leftOut:
		raise--
	}
	l.raise.Store(int64(raise))
	l.missed, l.outbid, l.priced = 0, false, l.mark()
}

// inspectBlock reports whether the newest block had no room for a gas limit, and whether unrelated transactions used
// most of its gas. If the block cannot be read, it assumes both, because an expired payment costs more than a tip.
func (l *vaultBatcher) inspectBlock(ctx context.Context, gas uint64) (full, foreign bool) {
	if l.cfg.Blocks == nil {
		return true, true
	}
	used, limit, err := l.cfg.Blocks.BlockGas(ctx, l.head.Hash)
	if l.cfg.CountRead("block", err); err != nil {
		logger.Debugw("reading the gas of the newest block failed", "error", err)
		return true, true
	}
	space := min(limit, vaultlist.BlockGas)
	return used+gas > space, 2*l.load.included < min(used, space)
}

// payer returns the sponsor with the current tip, or with the highest lower one that it can afford. A raised tip is paid
// only from the part of the balance that no payment has reserved.
func (l *vaultBatcher) payer(gas uint64) tempo.Payer {
	payer, usual := l.Payer(int(l.raise.Load())), l.Payer(0)
	spare := l.sponsor.balance() - l.admission.status().reserved
	most := min(units(&l.sponsor.left), units(usual.Fee(gas))+spare)
	for payer.Raised > 0 && units(payer.Fee(gas)) > most {
		payer.Raised--
	}
	return payer
}

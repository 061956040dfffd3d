package validator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
)

// errNoProof tells that a payment is certified only by one that stands on it.
var errNoProof = errors.New("it has no QC of its own, and no quorum of members signs for it")

// vaultChain is a [Chain] that can be asked about a vault.
type vaultChain interface {
	accountsReader
	// View returns what a contract answers at the newest block.
	View(ctx context.Context, contract common.Address, input []byte) ([]byte, error)
	// ViewAt does that at any block.
	ViewAt(ctx context.Context, block tempo.Header, contract common.Address, input []byte) ([]byte, error)
}

var _ vaultChain = (*tempo.Chain)(nil)

// lister is the part of the settler for a vault, where payments go to the chain in lists: this member's own transactions,
// which call the contract (section 11).
type lister struct {
	*settler
	chain  vaultChain
	payees *payees
}

// offer is payments of one committee that go to the chain with one tip, in an order in which they can be executed.
type offer struct {
	seat  seat
	raise int // how often the tip is doubled
	at    fastpay.Block
	taken map[fastpay.ID]bool
	rest  []*handover // of those, what is in no list yet
	isNew func(*fastpay.Tx) bool

	behind bool // it may stand on a list that no block has yet
	alone  bool // no quorum signs: each payment brings its QC
}

// raiseOf is how often the tip for a payment is doubled: once for each turn in which blocks have left it out, and so that it
// is highest in the last turn before the payment expires.
func raiseOf(missed, left uint64) int {
	return int(max(min(missed, tempo.MaxRaise), tempo.MaxRaise-min(left, tempo.MaxRaise)))
}

// handOver sends payments with what they stand on, the most urgent first, and reports whether the node has any.
func (l *lister) handOver(ctx context.Context, ids []fastpay.ID, at fastpay.Block) (handed bool) {
	type terms struct {
		committee common.Hash
		raise     int
	}
	groups := make(map[terms][]fastpay.ID)
	for _, id := range ids {
		u := l.open[id]
		left := time.Duration(max(u.tx.Envelope().ValidBefore, at.Time)-at.Time) * time.Second
		t := terms{u.tx.CommitteeID(), raiseOf(l.turnsSince(u.since, u.height), uint64(left/l.patience()))}
		groups[t] = append(groups[t], id)
	}
	for _, t := range slices.SortedFunc(maps.Keys(groups), func(a, b terms) int { return b.raise - a.raise }) {
		o := &offer{seat: l.v.engine.seats.of(t.committee).seat, raise: t.raise, at: at, taken: make(map[fastpay.ID]bool)}
		lanes := l.sendAll(ctx, o, groups[t])
		if len(lanes) > 0 && len(o.rest) == 0 && o.raise > 0 {
			// What was sent on top of a lost list was skipped. If it waited for its own turn, so would all that follows.
			l.sendAll(ctx, o, l.openIn(lanes))
		}
		handed = handed || len(lanes) > 0
	}
	return handed
}

// openIn returns the unsettled payments of some lanes.
func (l *lister) openIn(lanes map[common.Hash]bool) (ids []fastpay.ID) {
	for id, u := range l.open {
		if lanes[u.tx.LaneID()] {
			ids = append(ids, id)
		}
	}
	return ids
}

// gather puts payments into an offer, each behind what it stands on. What the node was given lately is left out, unless it
// offers less: the new list would overtake it, and be skipped.
func (l *lister) gather(o *offer, ids []fastpay.ID) {
	known := func(id fastpay.ID) bool {
		ahead := l.lately(id) && l.open[id].raise >= o.raise
		o.behind = o.behind || ahead
		return ahead || o.taken[id]
	}
	l.v.replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			order, _ := b.PendingClosureBut(id, math.MaxInt, known) // nothing while a part is unknown
			for _, tx := range order {
				o.taken[tx.ID()] = true
				if tx.CommitteeID() == o.seat.committee.ID() && tx.Envelope().ValidBefore > o.at.Time {
					o.rest = append(o.rest, &handover{u: l.track(tx, o.at), start: l.v.cfg.Now()})
				}
			}
		}
	})
}

// sendAll sends payments list by list, until the node refuses one. It returns the lanes of what the node has.
func (l *lister) sendAll(ctx context.Context, o *offer, ids []fastpay.ID) (lanes map[common.Hash]bool) {
	l.gather(o, ids)
	o.isNew, lanes = l.payees.read(ctx, o.rest, o.at), make(map[common.Hash]bool)
	for most := fastpay.MaxList; len(o.rest) > 0 && ctx.Err() == nil; {
		list := l.next(ctx, o, most)
		if list == nil {
			continue
		}
		in := o.rest[:len(list.Payments)]
		if o.raise > 0 { // a first attempt is known to be good: the members have just checked it
			switch err := l.try(ctx, o, list, in); {
			case err != nil && len(in) > 1:
				most = len(in) / 2 // to find the payment that makes the call fail
				continue
			case err != nil:
				l.fail(in[0], "skipped", err)
			}
			if o.dropFailed() {
				most = fastpay.MaxList
				continue
			}
		}
		if !l.send(ctx, o, list, in) {
			break
		}
		for _, h := range in {
			lanes[h.u.tx.LaneID()] = true
		}
		o.rest, o.behind = o.rest[len(in):], true
	}
	return lanes
}

// dropFailed takes the payments out of the offer that cannot go now, and reports whether there were any.
func (o *offer) dropFailed() bool {
	before := len(o.rest)
	o.rest = slices.DeleteFunc(o.rest, func(h *handover) bool { return h.err != nil })
	return len(o.rest) < before
}

// fail notes why a payment is not sent.
func (l *lister) fail(h *handover, result string, err error) {
	h.result, h.err = result, err
	l.note(h)
}

// next makes a list of the first payments of an offer. It is nil if the first one had to be dropped.
func (l *lister) next(ctx context.Context, o *offer, most int) *vaultlist.List {
	first := o.rest[:min(most, len(o.rest))]
	if !o.alone {
		list := &vaultlist.List{Committee: o.seat.committee}
		for _, h := range first {
			if !list.AddPayment(h.u.tx, o.isNew(h.u.tx)) {
				break
			}
		}
		signatures, err := l.v.cosigner.collect(ctx, o.seat, list.IDs())
		if err == nil {
			list.Cosign(signatures)
			return list
		}
		logger.Debugw("payments bring their own QCs to the vault", "error", err)
		o.alone = true
	}
	list := new(vaultlist.List)
	l.v.replica.Read(func(b *fastpay.Board) {
		for _, h := range first {
			if qc, held := b.QC(h.u.tx.ID()); !held || !list.Add(qc, o.isNew(h.u.tx)) {
				break
			}
		}
	})
	if len(list.Payments) == 0 {
		l.fail(first[0], "error", errNoProof)
		o.dropFailed()
		return nil
	}
	return list
}

// try asks the vault what it would make of a list, and fails the payments that it would skip: those of a frozen payer
// would cost the highest tip again and again. It returns an error if the call reverts.
func (l *lister) try(ctx context.Context, o *offer, list *vaultlist.List, in []*handover) error {
	answer, err := l.chain.View(ctx, list.Committee.Vault(), list.Input())
	if revert := new(tempo.RevertError); errors.As(err, &revert) {
		return fmt.Errorf("the vault fails at it: %w", err)
	}
	var results []vault.Result
	if err == nil {
		results, err = vault.DecodeSettle(answer)
	}
	if err != nil || len(results) != len(in) {
		logger.Debugw("a list is sent untried", "results", len(results), "error", err) // an expiry costs more than a fee
		return nil
	}
	for i, r := range results {
		waits := o.behind && (r == vault.Turn || r == vault.Funds)
		if r != vault.Settled && !waits {
			l.fail(in[i], "skipped", fmt.Errorf("the vault would skip it: %s", r))
		}
	}
	return nil
}

// send submits a list, notes for its payments what came of it, and reports whether the node has it.
func (l *lister) send(ctx context.Context, o *offer, list *vaultlist.List, in []*handover) bool {
	payer, gas := l.v.cfg.payer(o.raise), list.Gas()
	for payer.Raised > 0 && !l.sponsor.affords(ctx, payer.Fee(gas), o.at) {
		payer.Raised-- // a lower tip is better than no list
	}
	tx, err := payer.Sign(list.Committee.ChainID(), o.at.Time, gas, tx76.Call{To: new(list.Committee.Vault()), Input: list.Input()})
	if err == nil {
		err = l.sponsor.reserve(ctx, payer.Fee(gas), o.at)
	}
	var answer handover
	if err != nil {
		answer.result, answer.err = unpaid(err), err
	} else {
		_, err = l.v.cfg.Chain.Send(ctx, tx.Encode())
		answer.answered(err)
	}
	if ctx.Err() != nil {
		return false
	}
	for _, h := range in {
		if h.result, h.err = answer.result, answer.err; h.err == nil {
			h.u.raise = int(payer.Raised)
		}
		l.note(h)
	}
	if answer.err != nil {
		return false
	}
	votes := "cosigned"
	if o.alone {
		votes = "qcs"
	}
	l.v.metrics.lists.WithLabelValues(votes).Inc()
	l.markQueued(in)
	return true
}

package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holiman/uint256"
)

// errNoProof means that a payment is certified only by the QC of a payment that depends on it.
var errNoProof = errors.New("the payment has no QC, and no quorum of validators signed a batch that contains it")

// vaultBatcher is the strategy for a vault. Payments reach the chain in batches, which are this validator's own calls
// of the contract (section 11). This file builds and sends batches, and batches.go follows them.
type vaultBatcher struct {
	*Settler
	payees *payees
	named  *simplelru.LRU[fastpay.Lane, struct{}] // payees of earlier payments; guarded by the admission's lock
	raise  atomic.Int64                           // number of times the tip is doubled; health checks read it

	pending  []*batch // in the order of submission
	reviewed uint64   // the height at which their receipts were last read
	maxGas   uint64   // of the next batch
	missed   uint64   // the gas limit of a batch that blocks have omitted since the tip was set, or 0
	outbid   bool     // the node has refused a batch for its price since then
	priced   mark     // when the tip was set
}

func newVaultBatcher(s *Settler) (_ strategy, err error) {
	l := &vaultBatcher{Settler: s, maxGas: vaultlist.DefaultMaxGas}
	if l.named, err = simplelru.NewLRU[fastpay.Lane, struct{}](maxPayees, nil); err != nil {
		return nil, fmt.Errorf("backlog: %w", err)
	}
	l.payees, err = newPayees(s.cfg.Vault)
	return l, err
}

func batchCost(rules *fastpay.Rules, c *fastpay.Committee, e fastpay.Envelope, signatureSize int) *uint256.Int {
	payer := tempo.Payer{MaxFee: rules.MaxFee()}
	return payer.Fee(vaultlist.GasAlone(c, &e, signatureSize))
}

func (l *vaultBatcher) follow(*fastpay.Board) {}

func (l *vaultBatcher) hasTurn(u *unsettled, seat Seat) bool { return l.hasRotatingTurn(u, seat) }

// turnsSince also requires two blocks for each turn. The chain charges for every batch, even for a duplicate, so a chain
// that is late must not be sent more batches.
func (l *vaultBatcher) turnsSince(m mark) uint64 {
	return min(l.elapsedTurns(m), (max(l.head.Number, m.height)-m.height)/2)
}

// inFlight reports whether a payment is in a pending batch. Only the outcome of the batch ends that.
func (l *vaultBatcher) inFlight(u *unsettled) (until time.Time, ok bool) {
	return time.Time{}, u.wasSent()
}

// gatherTime has no upper limit, because each payment costs less in a larger batch.
func (l *vaultBatcher) gatherTime() time.Duration { return l.cfg.BlockTime / 10 }

// creditDelay returns 0, because a batch executes in order.
func (l *vaultBatcher) creditDelay() time.Duration { return 0 }

// expectedGas counts a payee as new the first time that a payment names it.
func (l *vaultBatcher) expectedGas(tx *fastpay.Tx) uint64 {
	payee := payeeOf(tx)
	_, named := l.named.Get(payee)
	if !named {
		l.named.Add(payee, struct{}{})
	}
	return vaultlist.ExpectedGas(tx, !named)
}

// draft is a batch that is being built.
type draft struct {
	seat     Seat
	payments []*attempt // in an order in which they can execute
	isNew    func(*fastpay.Tx) bool
	maxGas   uint64
	useQCs   bool // no quorum cosigned, so each payment carries its QC
}

// submit sends batches from the front of the queue while the next blocks have room for them, and reports whether the node
// accepted any.
func (l *vaultBatcher) submit(ctx context.Context) (accepted bool) {
	l.review(ctx)
	useQCs := false
	for range 2 * maxPending { // drafts may fail, and the settler must get back to the Board
		first := l.front()
		if first == nil || ctx.Err() != nil || l.paused() || !l.hasRoom() {
			break
		}
		l.reprice(ctx, first)
		if err := l.sponsor.refresh(ctx, l.head); err != nil {
			l.refused([]*attempt{{payment: first, start: l.cfg.Now()}}, "error", err)
			break
		}
		seat, _ := l.cfg.Seat(first.tx.CommitteeID())
		d := &draft{seat: seat, maxGas: min(l.maxGas, l.affordableGas()), useQCs: useQCs}
		l.gather(d)
		d.isNew = l.payees.read(ctx, d.payments, l.head)
		if list := l.build(ctx, d); list != nil {
			accepted = l.send(ctx, d, list) || accepted
		}
		useQCs = d.useQCs
	}
	return accepted
}

// affordableGas returns the gas limit, at least 1, that the sponsor can afford at the usual tip in this block.
func (l *vaultBatcher) affordableGas() uint64 {
	payer := l.Payer(0)
	perBlock := max(units(payer.Fee(vaultlist.BlockGas)), 1)
	return max(uint64(min(units(&l.sponsor.left), perBlock)*vaultlist.BlockGas/perBlock), 1)
}

// gather fills a draft with about one batch of queued payments, each after the part of its closure that is in no pending batch.
func (l *vaultBatcher) gather(d *draft) {
	taken, payees := make(map[fastpay.ID]bool), make(map[fastpay.Lane]bool)
	gas := uint64(0)
	l.cfg.Replica.Read(func(b *fastpay.Board) {
		for u := range l.ready() {
			if taken[u.tx.ID()] || u.tx.CommitteeID() != d.seat.Committee.ID() {
				continue
			}
			order := l.closure(b, u, func(id fastpay.ID) bool { return taken[id] || l.isInFlightID(id) })
			if len(order) == 0 {
				l.dequeue(u) // postponed, or executed by a block that the settler has yet to see
			}
			for _, tx := range order {
				if taken[tx.ID()] = true; tx.CommitteeID() != d.seat.Committee.ID() {
					continue
				}
				d.payments = append(d.payments, &attempt{payment: l.track(b, tx), start: l.cfg.Now()})
				gas += vaultlist.ExpectedGas(tx, !payees[payeeOf(tx)] && !l.payees.known(tx))
				if payees[payeeOf(tx)] = true; gas >= d.maxGas || len(d.payments) == fastpay.MaxList {
					return
				}
			}
		}
	})
}

// build returns a list of the first payments of a draft, and cuts the draft to them. It returns nil if there is nothing to
// send, or if it has postponed payments: the draft must then be gathered again.
func (l *vaultBatcher) build(ctx context.Context, d *draft) *vaultlist.List {
	for len(d.payments) > 0 && ctx.Err() == nil {
		list := l.prove(ctx, d)
		if len(list.Payments) == 0 {
			l.skip(d.payments[0], "error", errNoProof)
			return nil
		}
		d.payments = d.payments[:len(list.Payments)]
		// The home validator's first attempt needs no simulation, because the validators have just checked the
		// payments.
		if !slices.ContainsFunc(d.payments, func(h *attempt) bool { return h.payment.tried || h.payment.turns > 0 || h.payment.home != d.seat.Index }) {
			return list
		}
		switch skipped, err := l.simulate(ctx, d, list); {
		case err != nil && len(d.payments) > 1:
			d.payments = d.payments[:len(d.payments)/2] // to find the payment that makes the call fail
		case err != nil:
			l.skip(d.payments[0], "skipped", err)
			return nil
		case skipped:
			return nil
		default:
			return list
		}
	}
	return nil
}

// prove returns a list of the draft's first payments that fit, with a quorum's signatures or else their QCs.
func (l *vaultBatcher) prove(ctx context.Context, d *draft) *vaultlist.List {
	if !d.useQCs {
		list := &vaultlist.List{Committee: d.seat.Committee, MaxGas: d.maxGas}
		for _, h := range d.payments {
			if !list.AddPayment(h.payment.tx, d.isNew(h.payment.tx)) {
				break
			}
		}
		signatures, err := l.cfg.Cosign(ctx, d.seat, list.IDs())
		if err == nil {
			list.Cosign(signatures)
			return list
		}
		logger.Debugw("cosigning failed, so the batch carries a QC for each payment", "error", err)
		d.useQCs = true
	}
	list := &vaultlist.List{MaxGas: d.maxGas}
	l.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, h := range d.payments {
			if qc, held := b.QC(h.payment.tx.ID()); !held || !list.Add(qc, d.isNew(h.payment.tx)) {
				break
			}
		}
	})
	return list
}

// simulate runs a list as a call, postpones the payments that the vault would skip, and reports whether there are any.
// It returns an error if the call reverts.
func (l *vaultBatcher) simulate(ctx context.Context, d *draft, list *vaultlist.List) (skipped bool, err error) {
	answer, err := l.cfg.Vault.View(ctx, list.Committee.Vault(), list.Input())
	if revert := new(tempo.RevertError); errors.As(err, &revert) {
		return false, fmt.Errorf("the vault reverts on this payment: %w", err)
	}
	var results []vault.Result
	if err == nil {
		results, err = vault.DecodeSettle(answer)
	}
	if err != nil || len(results) != len(d.payments) {
		logger.Debugw("simulation failed, sending the batch anyway", "results", len(results), "error", err) // an expiry costs more than a fee
		return false, nil
	}
	// The simulation does not see pending batches, which may bring an account's earlier payments or its money.
	awaited := make(map[fastpay.Lane]bool)
	for _, b := range l.pending {
		b.addAccounts(awaited)
	}
	for i, r := range results {
		switch h := d.payments[i]; {
		case r == vault.Settled:
		case (r == vault.Turn || r == vault.Funds) && awaited[h.payment.tx.Lane()]:
			awaited[payeeOf(h.payment.tx)] = true
		default:
			l.skip(h, "skipped", fmt.Errorf("the vault would skip this payment: %s", r))
			skipped = true
		}
	}
	return skipped, nil
}

// skip records why a payment cannot be sent, and postpones it.
func (l *vaultBatcher) skip(h *attempt, result string, err error) {
	h.result, h.err = result, err
	l.record(h)
	l.backOff(h.payment, h)
}

// send submits a list, and reports whether the node accepted it.
func (l *vaultBatcher) send(ctx context.Context, d *draft, list *vaultlist.List) bool {
	gas := l.gasLimit(d, list)
	payer := l.payer(gas)
	tx, err := payer.Sign(list.Committee.ChainID(), l.head.Time, gas, tx76.Call{To: new(list.Committee.Vault()), Input: list.Input()})
	if err == nil {
		err = l.sponsor.reserve(ctx, payer.Fee(gas), l.head)
	}
	if err != nil {
		l.refused(d.payments, sponsorResult(err), err)
		return false
	}
	hash, err := l.cfg.Chain.Send(ctx, tx.Encode())
	if ctx.Err() != nil {
		return false
	}
	var answer attempt
	if answer.setResult(err); answer.err != nil {
		l.refused(d.payments, answer.result, answer.err)
		return false
	}
	b := &batch{hash: hash, gas: gas, needs: list.Gas(), expected: list.ExpectedGas(), since: l.mark(), expires: tx.ValidBefore}
	for _, h := range d.payments {
		h.result = answer.result
		l.record(h)
		b.payments = append(b.payments, h.payment)
	}
	l.pending = append(l.pending, b)
	votes := "cosigned"
	if d.useQCs {
		votes = "qcs"
	}
	l.metrics.lists.WithLabelValues(votes).Inc()
	l.metrics.tip.Set(tx.MaxPriorityFeePerGas.Float64())
	l.markQueued(d.payments)
	return true
}

// gasLimit returns the gas limit for a list. It is at least that of every pending batch. Otherwise a block could omit
// an earlier batch and include this one, and the vault would skip the payments that depend on the earlier one. The
// limit doubles each time a payment reverts in a batch by itself.
func (l *vaultBatcher) gasLimit(d *draft, list *vaultlist.List) uint64 {
	gas := list.Gas() << min(d.payments[0].payment.reverts, 3)
	for _, b := range l.pending {
		gas = max(gas, b.gas)
	}
	return max(list.Gas(), min(gas, vaultlist.DefaultMaxGas, l.affordableGas()))
}

// refused records that a batch did not reach the node's pool, and pauses. If the batch caused the failure, the next one
// is changed.
func (l *vaultBatcher) refused(payments []*attempt, result string, err error) {
	for _, h := range payments {
		h.result, h.err = result, err
		l.record(h)
	}
	l.pauseFor(settleInterval)
	switch {
	case errors.Is(err, tempo.ErrOutbid):
		l.outbid = true
	case errors.Is(err, tempo.ErrRefused) && len(payments) > 1:
		l.halve(l.maxGas)
	case errors.Is(err, tempo.ErrRefused) || errors.Is(err, errSponsorEmpty):
		l.postpone(payments[0].payment, l.cfg.Now().Add(l.turnLength()), payments[0]) // others may cost less
	}
}

package relay

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// ErrOtherOrder means that an idempotency key belongs to a different payment, which has succeeded or still can.
var ErrOtherOrder = errors.New("the key belongs to another payment")

// Archive stores payments and the plan of each idempotency key. [archive.Archive] implements it.
type Archive interface {
	Record(id fastpay.ID) (replica.Record, bool, error)
	Planned(key common.Hash) (*archive.Planned, error)
	Remember(key common.Hash, before, p *archive.Planned) (kept bool, err error)
}

// Planned is the payment that belongs to an idempotency key.
type Planned struct {
	Envelope  fastpay.Envelope
	Funds     *fastpay.Funds // the payer's funds; nil if an earlier call planned the payment
	Submitted bool           // the payment was already signed and submitted
}

// PlanOnce is an idempotent [Relay.Plan], for callers that may repeat a request after a crash or a double click. The
// payer chooses key. A later call with the same key returns the same payment, even after a restart, unless that payment
// has failed or expired. Signing and submitting it again does not pay twice. The error wraps [ErrOtherOrder] if the
// key's payment was planned for a different order.
func (r *Relay) PlanOnce(ctx context.Context, key string, from common.Address, o planner.Order) (Planned, error) {
	name := common.Hash(sha256.Sum256(append(from.Bytes(), key...)))
	order, err := digestOf(o)
	if err != nil {
		return Planned{}, err
	}
	for {
		before, err := r.cfg.Archive.Planned(name)
		if err != nil {
			return Planned{}, err
		}
		if before != nil {
			live, submitted, err := r.planStatus(ctx, &before.Envelope)
			switch {
			case err != nil:
				return Planned{}, err
			case live && before.Order != order:
				return Planned{}, fmt.Errorf("%w: %s", ErrOtherOrder, r.cfg.Rules.TxID(&before.Envelope))
			case live:
				return Planned{Envelope: before.Envelope, Submitted: submitted}, nil
			}
		}
		env, funds, err := r.Plan(ctx, from, o)
		if err != nil {
			return Planned{}, err
		}
		p := &archive.Planned{Order: order, Envelope: env}
		if kept, err := r.cfg.Archive.Remember(name, before, p); kept || err != nil {
			return Planned{Envelope: p.Envelope, Funds: &funds}, err
		}
	}
}

// digestOf hashes a payment order, ignoring the order of its parents.
func digestOf(o planner.Order) (common.Hash, error) {
	parents := slices.Clone(o.Parents.IDs)
	slices.SortFunc(parents, fastpay.ID.Cmp)
	text, err := rlp.EncodeToBytes([]any{o.To, o.Asset, &o.Amount, o.Parents.Auto, parents, o.Note})
	if err != nil {
		return common.Hash{}, fmt.Errorf("encoding an order: %w", err)
	}
	return sha256.Sum256(text), nil
}

// planStatus reports whether an earlier plan is live, meaning that it has succeeded or still can, and whether it was
// submitted.
func (r *Relay) planStatus(ctx context.Context, env *fastpay.Envelope) (live, submitted bool, err error) {
	id := r.cfg.Rules.TxID(env)
	committee, ok := r.cfg.Rules.Committee(env.CommitteeID)
	if !ok {
		return false, false, fmt.Errorf("%w: the key belongs to payment %s, whose committee is no longer in the network file: use a new key", fastpay.WrongCommittee, id)
	}
	if record, known, err := r.record(id); known || err != nil {
		return !record.CameToNothing(), true, err
	}
	var valid bool
	var at fastpay.Block
	err = r.planner.Do(ctx, func(turn *planner.Turn) (err error) {
		valid, err = turn.Stands(ctx, env)
		at = turn.Block()
		return err
	})
	if err != nil {
		return false, false, err
	}
	if valid && r.inSlot(env, func(fastpay.Item) bool { return true }) == nil {
		return true, false, nil
	}
	// The payment itself may have used its slot after being submitted elsewhere.
	lane := env.Lane()
	nonceKey := lane.NonceKey(committee)
	nonce, err := r.cfg.Lanes.NonceAt(ctx, at.Number, at.Hash, env.Sender, nonceKey)
	if err != nil || env.Seq >= nonce {
		return false, false, err
	}
	used, err := r.cfg.Lanes.OutcomeAt(ctx, at.Number, at.Hash, env.Sender, nonceKey, env.Seq)
	if err != nil || lane.PositionOf(used) != id {
		return false, false, err
	}
	r.cfg.Replica.Locate(ctx, r.cfg.Node, id)
	record, known, err := r.record(id)
	if err == nil && !known {
		err = fmt.Errorf("%w: the key belongs to payment %s, which is on the chain, but no connected peer has its details", fastpay.TemporaryUnavailable, id)
	}
	return !record.CameToNothing(), true, err
}

// record looks up a submitted payment in the replica, then in the archive.
func (r *Relay) record(id fastpay.ID) (replica.Record, bool, error) {
	if record, known := r.cfg.Replica.Record(id); known {
		return record, true, nil
	}
	return r.cfg.Archive.Record(id)
}

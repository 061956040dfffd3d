package planner

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Adopt makes promises of uncertified payments that an account has signed without this planner, for example before its
// wallet was restored from a backup. The account's next payment then follows them, and does not take one of their slots.
//
// It adopts a payment for which a validator has voted or would vote, unless another payment holds its slot. It returns
// the adopted payments, also with an error, which comes from ctx or the replica's store.
func (t *Turn) Adopt(ctx context.Context, ids []fastpay.ID) (adopted []*fastpay.Tx, err error) {
	t.yields = false // a required search must not count as a refusal
	type candidate struct {
		tx    *fastpay.Tx
		votes int
	}
	var candidates []candidate
	t.planner.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, id := range ids {
			if i, held := b.Item(id); held {
				candidates = append(candidates, candidate{i.Tx(), i.Votes()})
			}
		}
	})
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.tx.Seq(), b.tx.Seq()), cmp.Compare(b.votes, a.votes))
	})
	for _, c := range candidates {
		if !t.slotIsFree(c.tx) {
			continue
		}
		if c.votes == 0 {
			if _, refusal := t.Decide(ctx, c.tx); ctx.Err() != nil {
				return adopted, ctx.Err()
			} else if refusal != nil {
				continue
			}
		}
		if err := t.planner.Record([]*fastpay.Promise{{Tx: c.tx, Height: t.Block().Number}}); err != nil {
			return adopted, err
		}
		adopted = append(adopted, c.tx)
	}
	return adopted, nil
}

// slotIsFree reports whether a payment's slot is unused on the chain, and neither promised nor certified in its
// generation or a later one.
func (t *Turn) slotIsFree(tx *fastpay.Tx) (free bool) {
	t.planner.cfg.Replica.Read(func(b *fastpay.Board) {
		free = !slices.ContainsFunc(b.LaneFrom(tx.LaneID(), tx.Seq(), math.MaxInt), func(id fastpay.ID) bool {
			i, _ := b.Item(id)
			_, used := i.Landed()
			other := i.Tx().Envelope()
			return other.Seq == tx.Seq() && (used || (i.Promised() || i.Proved()) && other.Restart >= tx.Envelope().Restart)
		})
	})
	return free
}

// PlannedBefore reports whether a payment expires too soon to have been planned at the given chain time or later. The
// result is false if its parents or the end of its epoch may have shortened its lifetime.
func (p *Planner) PlannedBefore(tx *fastpay.Tx, at uint64) bool {
	env, rules := tx.Envelope(), p.cfg.Rules
	c, known := rules.Committee(env.CommitteeID)
	return known && len(env.Parents) == 0 && env.ValidBefore < min(rules.End(c), at+lifetime(rules))
}

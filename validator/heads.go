package validator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// headInterval is the longest time between two Heads (section 1, Head).
const headInterval = 10 * time.Second

// publishHeads publishes the view of this validator's node after each change, and every ten seconds.
func (v *Validator) publishHeads(ctx context.Context) error {
	ticker := time.NewTicker(headInterval)
	defer ticker.Stop()
	var view fastpay.HeadView
	var at time.Time
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case view = <-v.engine.views:
			at = v.cfg.Now()
		case <-ticker.C:
		}
		if at.IsZero() {
			continue // no view yet
		}
		now := view
		now.Time += uint64(max(v.cfg.Now().Sub(at), 0) / time.Second)
		if err := v.publishHead(ctx, now); err != nil && ctx.Err() == nil {
			logger.Warnw("publishing the chain head failed", "height", now.Height, "error", err)
		}
	}
}

func (v *Validator) publishHead(ctx context.Context, view fastpay.HeadView) error {
	committee := v.cfg.Rules.CommitteeAt(view.Time)
	seat := v.engine.seats.of(committee.ID())
	if seat == nil {
		return nil // not a member in this epoch
	}
	signature, err := v.cfg.Signer.SignHead(ctx, committee, seat.index, view)
	v.signerErr.Store(new(err))
	v.node.Lacks(v.shortages()...)
	if err != nil {
		return errors.Join(err, v.repeatHead(ctx, seat.seat))
	}
	head, err := fastpay.NewHead(committee, seat.index, view, signature)
	if err != nil {
		return err
	}
	if err := v.replica.GossipHead("", head); err != nil {
		return nil // a newer head is already published
	}
	return v.node.PublishHead(ctx, head)
}

// repeatHead publishes the last signed Head again, so that peers receive the shortages of a validator that cannot sign.
func (v *Validator) repeatHead(ctx context.Context, s seat) error {
	var heads []*fastpay.Head
	v.replica.Read(func(b *fastpay.Board) { heads = b.Heads(s.committee.ID()) })
	if i := slices.IndexFunc(heads, func(h *fastpay.Head) bool { return h.Signer() == s.index }); i >= 0 {
		return v.node.PublishHead(ctx, heads[i])
	}
	return nil
}

package validator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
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
		now := view
		switch {
		case !at.IsZero():
			now.Time += uint64(max(v.cfg.Now().Sub(at), 0) / time.Second)
		case slices.Contains(v.shortages(), p2p.LackVotes):
			now.Time = uint64(v.cfg.Now().Unix()) // the node has never answered, and a Head without blocks reports that
		default:
			continue
		}
		if err := v.publishHead(ctx, now); err != nil && ctx.Err() == nil {
			logger.Warnw("publishing the chain head failed", "height", now.Height, "error", err)
		}
	}
}

func (v *Validator) publishHead(ctx context.Context, view fastpay.HeadView) error {
	committee := v.cfg.Rules.CommitteeAt(view.Time)
	seat := v.engine.seats.of(committee.ID())
	if seat == nil {
		v.signerErr.Store(nil)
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
	// A Head from before a restart may be newer. This one is still published, because it carries the shortages.
	if err := v.replica.GossipHead("", head); err != nil && !errors.Is(err, fastpay.ErrKnown) {
		return err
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

package planner

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// maxCredits limits the payments that one call of [Planner.CompleteCredits] completes.
const maxCredits = 64

// CompleteCredits fetches the missing dependencies of the largest certified payments to an account. A peer that does not
// receive all payments needs them before the account can spend that money.
func (p *Planner) CompleteCredits(ctx context.Context, network replica.Network, owner, asset common.Address) error {
	defer p.Expect(owner, Order{Asset: asset})()
	lane := fastpay.Lane{ChainID: p.cfg.Rules.ChainID(), Asset: asset, Sender: owner}
	// The list is made once, so that payments that keep arriving do not prolong the call.
	var credits []fastpay.ID
	err := p.evaluate(ctx, func(l *fastpay.Ledger) (err error) {
		credits, err = l.UndecidedCredits(lane, p.snap)
		return err
	})
	if err != nil || len(credits) == 0 {
		return err
	}
	credits = credits[:min(len(credits), maxCredits)]
	fetchErr := p.cfg.Replica.FetchLacking(ctx, network, func() (lack fastpay.Lack) {
		err = p.evaluate(ctx, func(l *fastpay.Ledger) (err error) {
			lack, err = l.CreditLack(lane, p.snap, credits)
			return err
		})
		if err != nil {
			return fastpay.Lack{} // ends the fetch
		}
		return lack
	})
	return errors.Join(err, fetchErr)
}

// evaluate runs [Turn.withState] in a turn of its own.
func (p *Planner) evaluate(ctx context.Context, decide func(*fastpay.Ledger) error) error {
	return p.Do(ctx, func(t *Turn) error { return t.withState(ctx, decide) })
}

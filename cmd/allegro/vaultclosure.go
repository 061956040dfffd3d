package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// closure finds what the vault has yet to execute for some payments. It goes by the chain, not by what a peer last saw of it.
type closure struct {
	held    func(fastpay.ID) *fastpay.QC // returns nil if there is no QC
	account func(fastpay.Lane) (vault.Account, error)

	order  []*fastpay.QC // each payment behind those that it relies on
	seen   map[fastpay.ID]bool
	payers map[fastpay.Lane]*closurePayer
}

// closurePayer is an account in the vault, less the payments that were found of it.
type closurePayer struct {
	vault.Account
	executed fastpay.ID // the last payment that the chain has, if that is known and was not searched yet
}

// of returns the payments that no block has among some and all that they rely on, as far as their QCs are held.
func (c closure) of(qcs []*fastpay.QC) ([]*fastpay.QC, error) {
	c.seen, c.payers = make(map[fastpay.ID]bool), make(map[fastpay.Lane]*closurePayer)
	for _, qc := range qcs {
		if err := c.visit(qc.Tx().ID()); err != nil {
			return nil, err
		}
	}
	return c.order, nil
}

func (c *closure) visit(ids ...fastpay.ID) error {
	for _, id := range ids {
		if c.seen[id] {
			continue
		}
		c.seen[id] = true
		if qc := c.held(id); qc != nil {
			if err := c.add(qc); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *closure) add(qc *fastpay.QC) error {
	env, lane := qc.Tx().Envelope(), qc.Tx().Lane()
	payer := c.payers[lane]
	if payer == nil {
		account, err := c.account(lane)
		if err != nil {
			return err
		}
		payer = &closurePayer{Account: account}
		c.payers[lane] = payer
	}
	switch {
	case env.Seq < payer.Next:
		return nil
	case env.Seq > payer.Next:
		if err := c.visit(env.Prev); err != nil {
			return err
		}
	case env.Seq > 0:
		payer.executed = env.Prev
	}
	if err := c.visit(env.Parents...); err != nil {
		return err
	}
	if payer.Balance.Sub(payer.Balance, env.Amount.ToBig()).Sign() < 0 {
		if err := c.addCited(payer); err != nil {
			return err
		}
	}
	c.order = append(c.order, qc)
	return nil
}

// addCited adds what a payer's executed payments cite. One that the balance covered can be executed before its parents,
// and those above it were certified with the money of these.
func (c *closure) addCited(payer *closurePayer) error {
	id := payer.executed
	payer.executed = fastpay.ID{}
	for n := 0; n < fastpay.MaxExecutedBelow && id != (fastpay.ID{}); n++ {
		qc := c.held(id)
		if qc == nil {
			break
		}
		env := qc.Tx().Envelope()
		if err := c.visit(env.Parents...); err != nil {
			return err
		}
		id = env.Prev
	}
	return nil
}

// homeQCs are the QCs that a home has: its running peer is asked, or else its store is read. No other peer is needed.
type homeQCs struct {
	home  *home.Home
	rules *fastpay.Rules

	opened bool
	peer   *api.Client
	stored *daemon.Stored
}

// get returns the QC of a payment, nil if the home has none.
func (h *homeQCs) get(ctx context.Context, id fastpay.ID) (_ *fastpay.QC, err error) {
	if !h.opened {
		h.opened = true
		if h.peer, err = dialRunning(ctx, h.home); err == nil && h.peer == nil && h.home.Config().Node.Role == p2p.RoleClient {
			h.stored, err = daemon.OpenStored(h.home, h.rules, home.CommandName(os.Args))
		}
	}
	switch {
	case h.stored != nil:
		return h.stored.QC(id), nil
	case h.peer == nil:
		return nil, err
	}
	var file json.RawMessage
	err = h.peer.Get(ctx, api.RouteQC, id.String(), url.Values{"held": {"true"}}, &file)
	if told, ok := errors.AsType[*api.Error](err); ok && told.Code == api.CodeNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return h.rules.ParseQCFile(file)
}

func (h *homeQCs) close() error {
	if h.peer != nil {
		h.peer.Close()
	}
	if h.stored != nil {
		return h.stored.Close()
	}
	return nil
}

// pending returns what the vault has to execute for the wanted payments, in its order. The QCs of what they rely on come
// from others or from the home. A home that cannot be read stops nothing: the QCs at hand may do.
func (s *safe) pending(ctx context.Context, wanted, others []*fastpay.QC) ([]*fastpay.QC, error) {
	given := make(map[fastpay.ID]*fastpay.QC)
	for _, qc := range slices.Concat(wanted, others) {
		given[qc.Tx().ID()] = qc
	}
	own := homeQCs{home: s.home, rules: s.rules}
	var trouble error
	order, err := closure{
		account: func(l fastpay.Lane) (vault.Account, error) { return s.account(ctx, l.Asset, l.Sender) },
		held: func(id fastpay.ID) *fastpay.QC {
			qc := given[id]
			if qc == nil && trouble == nil {
				qc, trouble = own.get(ctx, id)
			}
			return qc
		},
	}.of(wanted)
	if trouble = errors.Join(trouble, own.close()); trouble != nil {
		say(s.cmd.Root().ErrWriter, "allegro: not all QCs of home %s could be read: %s\n", s.home.Dir(), printable(trouble.Error()))
	}
	return order, err
}

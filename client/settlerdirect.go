package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// resendBlocks is the number of blocks after which a payment is sent again. Nodes drop transactions silently.
const resendBlocks = 2

// directPayer settles payments between ordinary accounts by signing their transactions as the sponsor. The fees come from
// an account that may have certified payments of its own, so it uses only the part of the balance that those do not need.
type directPayer struct {
	c    *Client
	fees *feeLedger
	sent map[fastpay.ID]uint64 // block at which a payment was last sent; only payments of the last round
}

func (p *directPayer) settle(ctx context.Context, lanes []lateLane) (failure error) {
	var latest fastpay.Block
	p.c.replica.Read(func(b *fastpay.Board) { latest = b.Latest() })
	sent := make(map[fastpay.ID]uint64)
	for _, closure := range p.c.closuresOf(lanes, p.sendable) {
		for _, tx := range closure {
			at, pending := sent[tx.ID()]
			if !pending {
				at, pending = p.sent[tx.ID()]
			}
			if !pending || latest.Number >= at+resendBlocks {
				if err := p.send(ctx, tx, latest); err != nil {
					failure = cmp.Or(failure, fmt.Errorf("payment %s: %w", tx.ID(), err))
					break // the rest of the closure would fail without it
				}
				at = latest.Number
			}
			sent[tx.ID()] = at
		}
	}
	p.sent = sent
	return failure
}

// sendable returns the part of a closure that can be submitted now. An accepted payment needs no credit, unless a block
// was replaced, so it does not wait for the ones that it cites.
func (p *directPayer) sendable(b *fastpay.Board, closure []*fastpay.Tx) []*fastpay.Tx {
	if len(closure) == 0 {
		return nil
	}
	last := closure[len(closure)-1]
	if needs, _ := b.NeedsCredit(last.ID()); !needs {
		return slices.DeleteFunc(closure, func(tx *fastpay.Tx) bool { return tx.LaneID() != last.LaneID() })
	}
	if p.c.cfg.SelfSettlement.Network.Chain.FIFO {
		return closure
	}
	return b.ByNonce(closure)
}

// send signs a payment's transaction as its sponsor and submits it.
func (p *directPayer) send(ctx context.Context, tx *fastpay.Tx, latest fastpay.Block) error {
	cfg := &p.c.cfg
	committee, known := cfg.Rules.Committee(tx.CommitteeID())
	switch {
	case !known:
		return fmt.Errorf("committee %s is unknown", tx.CommitteeID())
	case tx.Sender() == p.c.address:
		return errors.New("this wallet is its payer, and the chain does not let an account sponsor itself")
	case tx.Envelope().ValidBefore <= latest.Time:
		return errors.New("it has expired")
	}
	signed := tx.Transaction(committee)
	signed.FeeToken = new(cfg.SelfSettlement.feeToken())
	if err := signed.SignSponsor(tx.Sender(), cfg.Key); err != nil {
		return err
	}
	raw := signed.Encode()
	if err := p.hold(ctx, tx, crypto.Keccak256Hash(raw), tempo.Fee(signed.Gas, &signed.MaxFeePerGas)); err != nil {
		return err
	}
	// With ErrCheckNonce the node already has the payment, from this wallet or from a validator.
	if _, err := cfg.SelfSettlement.Chain.Send(ctx, raw); !errors.Is(err, tempo.ErrCheckNonce) {
		return err
	}
	return nil
}

// hold reserves a transaction's maximum fee. It holds the planner's lock, so that no payment promises the same money.
func (p *directPayer) hold(ctx context.Context, tx *fastpay.Tx, hash common.Hash, fee *uint256.Int) error {
	if p.fees.holds(tx.ID()) {
		return nil
	}
	turn, err := p.c.planner.Take(ctx)
	if err != nil {
		return err
	}
	defer turn.Release()
	free, err := p.free(ctx, turn)
	if err != nil {
		return err
	}
	if free.Lt(fee) {
		return fmt.Errorf("its fee can be %s units, and account %s has %s that are not promised or reserved", fee.Dec(), p.c.address, free.Dec())
	}
	return p.fees.hold(tx, hash, *fee)
}

func (p *directPayer) balance(ctx context.Context) (uint256.Int, error) {
	turn, err := p.c.planner.Take(ctx)
	if err != nil {
		return uint256.Int{}, err
	}
	defer turn.Release()
	return p.free(ctx, turn)
}

// free returns the balance of the fee token that neither the account's payments nor earlier fees need.
func (p *directPayer) free(ctx context.Context, turn *planner.Turn) (free uint256.Int, err error) {
	cfg := &p.c.cfg
	token, at := cfg.SelfSettlement.feeToken(), turn.Block()
	if slices.ContainsFunc(cfg.Rules.Assets(), func(a fastpay.Asset) bool { return a.Address == token }) {
		free, err = turn.Unpromised(ctx, p.c.address, token)
	} else {
		free, err = cfg.SelfSettlement.Chain.BalanceAt(ctx, at.Number, at.Hash, token, p.c.address)
	}
	return saturatingSub(free, p.fees.totalHeld()), err
}

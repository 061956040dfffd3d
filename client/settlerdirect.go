package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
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
	sent map[fastpay.ID]uint64 // block at which a payment was sent, for resendBlocks blocks

	// The account's balance of a fee token that the network does not list. The planner's turn guards these fields.
	unlisted   uint256.Int
	unlistedAt fastpay.Block
}

// sponsored is a payment with the transaction in which this wallet pays its fee.
type sponsored struct {
	id  fastpay.ID
	raw []byte
}

// settle sends all payments together. Only their nonces order them on the chain.
func (p *directPayer) settle(ctx context.Context, lanes []lateLane) error {
	var latest fastpay.Block
	p.c.replica.Read(func(b *fastpay.Board) { latest = b.Latest() })
	maps.DeleteFunc(p.sent, func(_ fastpay.ID, at uint64) bool { return latest.Number >= at+resendBlocks })
	due, failure := p.sponsorAll(ctx, p.c.closuresOf(lanes, sendable), latest)
	if len(due) == 0 {
		return failure
	}
	if err := p.fees.sync(); err != nil {
		return err
	}
	raws := make([][]byte, len(due))
	for i, s := range due {
		raws[i] = s.raw
	}
	_, errs := p.c.cfg.SelfSettlement.Chain.SendAll(ctx, raws)
	for i, err := range errs {
		// With ErrCheckNonce the node already has the payment, from this wallet or from a validator.
		if err == nil || errors.Is(err, tempo.ErrCheckNonce) {
			p.sent[due[i].id] = latest.Number
		} else if failure == nil {
			failure = fmt.Errorf("payment %s: %w", due[i].id, err)
		}
	}
	return failure
}

// sendable returns the part of a closure that can be submitted now. An accepted payment needs no credit, unless a block
// was replaced, so it does not wait for the ones that it cites. Otherwise it waits until a block has executed them.
func sendable(b *fastpay.Board, closure []*fastpay.Tx) []*fastpay.Tx {
	if len(closure) == 0 {
		return nil
	}
	last := closure[len(closure)-1]
	if needs, _ := b.NeedsCredit(last.ID()); !needs {
		return slices.DeleteFunc(closure, func(tx *fastpay.Tx) bool { return tx.LaneID() != last.LaneID() })
	}
	return b.ByNonce(closure)
}

// sponsorAll signs the payments of the closures that were not sent recently, and reserves their fees. It omits the rest of
// a closure after a failure, and returns the first failure.
func (p *directPayer) sponsorAll(ctx context.Context, closures [][]*fastpay.Tx, latest fastpay.Block) (due []sponsored, failure error) {
	signed := make(map[fastpay.ID]bool)
	for _, closure := range closures {
		for _, tx := range closure {
			if _, sent := p.sent[tx.ID()]; sent || signed[tx.ID()] {
				continue
			}
			raw, err := p.sponsor(ctx, tx, latest)
			if err != nil {
				failure = cmp.Or(failure, fmt.Errorf("payment %s: %w", tx.ID(), err))
				break
			}
			signed[tx.ID()], due = true, append(due, sponsored{tx.ID(), raw})
		}
	}
	return due, failure
}

// sponsor signs a payment's transaction as its sponsor, and reserves the fee.
func (p *directPayer) sponsor(ctx context.Context, tx *fastpay.Tx, latest fastpay.Block) (raw []byte, _ error) {
	cfg := &p.c.cfg
	committee, known := cfg.Rules.Committee(tx.CommitteeID())
	switch {
	case !known:
		return nil, fmt.Errorf("committee %s is unknown", tx.CommitteeID())
	case tx.Sender() == p.c.address:
		return nil, errors.New("this wallet is its payer, and the chain does not let an account sponsor itself")
	case tx.Envelope().ValidBefore <= latest.Time:
		return nil, errors.New("it has expired")
	}
	signed := tx.Transaction(committee)
	signed.FeeToken = new(cfg.SelfSettlement.feeToken())
	if err := signed.SignSponsor(tx.Sender(), cfg.Key); err != nil {
		return nil, err
	}
	raw = signed.Encode()
	return raw, p.hold(ctx, tx, crypto.Keccak256Hash(raw), tempo.Fee(signed.Gas, &signed.MaxFeePerGas))
}

// hold reserves a transaction's maximum fee. It holds the planner's lock, so that no payment promises the same money.
func (p *directPayer) hold(ctx context.Context, tx *fastpay.Tx, hash common.Hash, fee *uint256.Int) error {
	if p.fees.holds(tx.ID()) {
		return nil
	}
	return p.c.planner.Do(ctx, func(turn *planner.Turn) error {
		free, err := p.free(ctx, turn)
		if err != nil {
			return err
		}
		if free.Lt(fee) {
			return fmt.Errorf("its fee can be %s units, and account %s has %s that are not promised or reserved", fee.Dec(), p.c.address, free.Dec())
		}
		return p.fees.hold(tx, hash, *fee)
	})
}

func (p *directPayer) balance(ctx context.Context) (free uint256.Int, err error) {
	err = p.c.planner.Do(ctx, func(turn *planner.Turn) (err error) {
		free, err = p.free(ctx, turn)
		return err
	})
	return free, err
}

// free returns the balance of the fee token that neither the account's payments nor earlier fees need.
func (p *directPayer) free(ctx context.Context, turn *planner.Turn) (free uint256.Int, err error) {
	cfg := &p.c.cfg
	token, at := cfg.SelfSettlement.feeToken(), turn.Block()
	if slices.ContainsFunc(cfg.Rules.Assets(), func(a fastpay.Asset) bool { return a.Address == token }) {
		free, err = turn.Unpromised(ctx, p.c.address, token)
		return saturatingSub(free, p.fees.totalHeld()), err
	}
	if p.unlistedAt != at {
		balance, err := cfg.SelfSettlement.Chain.BalanceAt(ctx, at.Number, at.Hash, token, p.c.address)
		if err != nil {
			return free, err
		}
		p.unlisted, p.unlistedAt = balance, at
	}
	return saturatingSub(p.unlisted, p.fees.totalHeld()), nil
}

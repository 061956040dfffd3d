package vault

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

const (
	// batchGas is the initial gas limit of a batch. All contract calls of a block share 30,000,000 gas, and a block includes
	// a call only if its whole limit fits in addition to the others.
	batchGas = vaultlist.DefaultMaxGas
	// smallBatchGas is the gas limit below which a missed batch is not split while the tip can still rise. The parts would
	// be little smaller, and each would take a block.
	smallBatchGas = 1_000_000
	// tipDoublings is how often the tip is doubled after a batch that no block included.
	tipDoublings = 2
	// A batch is valid for batchBlocks block times, within these bounds in seconds. Its successor is sent only after it has
	// expired, so that the account never pays for both.
	batchBlocks, minBatchLife, maxBatchLife = 4, 10, 25
	// blockPoll is the pause between two requests for the latest block.
	blockPoll = 500 * time.Millisecond
)

// batcher sends the batches of one call of [Client.Settle].
type batcher struct {
	*Client
	prices  tempo.Payer
	lost    *tempo.Payer // the prices of the last batch that was missed or outbid, if any
	maxGas  uint64
	refused map[fastpay.ID]contract.Result // by the simulation
	sent    []common.Hash                  // executed transactions
}

func (c *Client) newBatcher() *batcher {
	return &batcher{Client: c, prices: c.payer(), maxGas: batchGas, refused: make(map[fastpay.ID]contract.Result)}
}

// send executes payments in order, one batch after another, so that none overtakes a payment that it depends on.
func (b *batcher) send(ctx context.Context, order []*fastpay.QC) error {
	retried := false
	for len(order) > 0 {
		head, err := b.cfg.Chain.Header(ctx, tempo.Latest)
		if err != nil {
			return err
		}
		funds, err := b.funds(ctx, head)
		if err != nil {
			return err
		}
		list, err := b.next(ctx, head, order, b.affordableGas(funds))
		if err != nil {
			return err
		}
		n := len(list.Payments)
		good, err := b.simulate(ctx, list, order[:n])
		if err != nil {
			return err
		}
		if len(good) < n {
			order = append(good, order[n:]...)
			continue
		}
		if raise := b.urgentRaise(head, order); raise > b.prices.Raised && !b.hadRoom(ctx, head, list.Gas()) {
			b.raiseWithin(raise, list.Gas()*uint64(len(order))/uint64(n), funds)
		}
		offer := b.offer(list.Gas(), funds)
		hash, err := b.submit(ctx, list, offer)
		missed := errors.Is(err, tempo.ErrNotIncluded)
		switch {
		case err == nil:
			b.sent, order, retried = append(b.sent, hash), order[n:], false
		case errors.Is(err, tempo.ErrReverted) && n > 1:
			b.maxGas = list.Gas() / 2
			b.notify("transaction %s reverted: the next batch is half as large", hash)
		case (missed || errors.Is(err, tempo.ErrOutbid)) && (b.prices.Raised < tempo.MaxRaise || missed && n > 1):
			least := uint64(0)
			if b.prices.Raised < tempo.MaxRaise {
				least = min(b.maxGas, smallBatchGas)
			}
			b.lost, b.prices.Raised = &offer, min(b.prices.Raised+tipDoublings, tempo.MaxRaise)
			if missed {
				b.maxGas = max(list.Gas()/2, least)
			}
			b.notify("no block included transaction %s: the next one has at most %d gas and offers up to %d times the usual tip", hash, b.maxGas, 1<<b.prices.Raised)
		case errors.Is(err, tempo.ErrRefused) && !retried:
			// The expiry follows from the latest block. If that block is old, the node considers the batch expired.
			if retried = true; !b.awaitBlock(ctx, head) {
				return err
			}
		default:
			return err
		}
	}
	return nil
}

// life returns how long a batch is valid, in seconds.
func (b *batcher) life() uint64 {
	return min(max(batchBlocks*b.cfg.Network.Chain.BlockTimeSeconds, minBatchLife), maxBatchLife)
}

// urgentRaise returns how often the tip must be doubled now, so that further misses raise it to the maximum for the last
// batch that expires before the earliest deadline.
func (b *batcher) urgentRaise(head tempo.Header, order []*fastpay.QC) uint {
	deadline := uint64(math.MaxUint64)
	for _, qc := range order {
		if expiry := min(qc.Tx().Envelope().ValidBefore, b.cfg.Rules.End(qc.Committee())); expiry > head.Time {
			deadline = min(deadline, expiry)
		}
	}
	batches := max((deadline-head.Time)/(b.life()+b.cfg.Network.Chain.BlockTimeSeconds), 1)
	return uint(tempo.MaxRaise - min((batches-1)*tipDoublings, tempo.MaxRaise))
}

// hadRoom reports whether a block had room for more gas. A block that cannot be read counts as full, because an expired
// payment costs more than a tip.
func (b *batcher) hadRoom(ctx context.Context, head tempo.Header, gas uint64) bool {
	used, limit, err := b.cfg.Chain.BlockGas(ctx, head.Hash)
	if err != nil && ctx.Err() == nil {
		b.notify("the newest block counts as full: %v", err)
	}
	return err == nil && used+gas <= min(limit, vaultlist.BlockGas)
}

// raiseWithin doubles the tip up to a total of raise times, as long as funds cover the maximum fee of gas.
func (b *batcher) raiseWithin(raise uint, gas uint64, funds *uint256.Int) {
	for b.prices.Raised < raise {
		higher := b.prices
		higher.Raised++
		if higher.Fee(gas).Gt(funds) {
			return
		}
		b.prices = higher
	}
}

// offer returns the prices of a batch. If funds do not cover the raised tip, it lowers the prices to what they cover, provided
// that this is more than the last batch offered in vain.
func (b *batcher) offer(gas uint64, funds *uint256.Int) tempo.Payer {
	if b.lost != nil && b.lost.Fee(gas).Lt(funds) {
		return b.prices.Within(gas, funds)
	}
	return b.prices
}

// awaitBlock reports whether a block after head appears within the longest life of a batch.
func (b *batcher) awaitBlock(ctx context.Context, head tempo.Header) bool {
	ctx, cancel := context.WithTimeout(ctx, maxBatchLife*time.Second)
	defer cancel()
	for {
		if latest, err := b.cfg.Chain.Header(ctx, tempo.Latest); err != nil || latest.Number > head.Number {
			return err == nil
		}
		if wake.Sleep(ctx, blockPoll) != nil {
			return false
		}
	}
}

// submit sends a batch and returns when a block includes it or it has expired.
func (b *batcher) submit(ctx context.Context, list *vaultlist.List, prices tempo.Payer) (common.Hash, error) {
	return b.transactWith(ctx, prices, list.Gas(), func(payer tempo.Payer) (common.Hash, error) {
		head, err := b.cfg.Chain.Header(ctx, tempo.Latest)
		if err != nil {
			return common.Hash{}, err
		}
		return b.cfg.Chain.TransactBefore(ctx, payer, head.Time+b.life(), list.Gas(), tx76.Call{To: &b.address, Input: list.Input()})
	})
}

// next returns a batch of the first payments of order, within a gas limit. It has at least one.
func (b *batcher) next(ctx context.Context, head tempo.Header, order []*fastpay.QC, gas uint64) (*vaultlist.List, error) {
	order = order[:min(len(order), fastpay.MaxList)]
	lanes := make([]tx76.Lane, len(order))
	for i, qc := range order {
		lanes[i] = laneOf(qc.Tx().Lane().Asset, qc.Tx().Recipient())
	}
	payees, err := b.cfg.Chain.HoldingsAt(ctx, head.Number, head.Hash, lanes)
	if err != nil {
		return nil, err
	}
	list := &vaultlist.List{MaxGas: max(gas, 1)}
	for i, qc := range order {
		if !list.Add(qc, payees[i].Balance.IsZero() && payees[i].Nonce == 0) {
			break
		}
	}
	return list, nil
}

// funds returns the highest fee that both the balance and the budget cover.
func (b *batcher) funds(ctx context.Context, head tempo.Header) (*uint256.Int, error) {
	funds, err := b.cfg.Chain.BalanceAt(ctx, head.Number, head.Hash, b.feeToken, b.cfg.Account)
	if err != nil {
		return nil, err
	}
	if b.cfg.Budget != nil {
		if remaining := b.cfg.Budget.Remaining(); remaining.Lt(&funds) {
			funds = remaining
		}
	}
	return &funds, nil
}

// affordableGas returns the largest gas limit, up to maxGas, whose maximum fee is within funds.
func (b *batcher) affordableGas(funds *uint256.Int) uint64 {
	fee := b.prices.Fee(b.maxGas)
	if !fee.Gt(funds) {
		return b.maxGas
	}
	gas := new(uint256.Int).Mul(funds, uint256.NewInt(b.maxGas))
	return gas.Div(gas, fee).Uint64()
}

// simulate returns the payments of a batch that the vault would execute now, and records why it would skip the others. A
// transaction would skip them silently and still pay for them.
func (b *batcher) simulate(ctx context.Context, list *vaultlist.List, qcs []*fastpay.QC) (good []*fastpay.QC, err error) {
	answer, err := b.cfg.Chain.View(ctx, b.address, list.Input())
	if err != nil {
		return nil, fmt.Errorf("asking the vault about payments of committee %s: %w", qcs[0].Committee().ID(), err)
	}
	results, err := contract.DecodeSettle(answer)
	if err != nil {
		return nil, err
	}
	if len(results) != len(qcs) {
		return nil, fmt.Errorf("the vault returned %d results for %d payments: %w", len(results), len(qcs), tempo.ErrBadAnswer)
	}
	for i, r := range results {
		if r == contract.Settled {
			good = append(good, qcs[i])
		} else {
			b.refused[qcs[i].Tx().ID()] = r
		}
	}
	return good, nil
}

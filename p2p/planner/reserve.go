package planner

import (
	"context"
	"math"
	"math/big"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Unpromised returns the amount that can leave an account at the pinned block without voiding any of its pending payments.
// It ignores [Config.Reserved].
func (t *Turn) Unpromised(ctx context.Context, owner, asset common.Address) (free uint256.Int, err error) {
	lane := fastpay.Lane{ChainID: t.committee.ChainID(), Asset: asset, Sender: owner}
	err = t.withState(ctx, func(*fastpay.Ledger) error {
		if _, read := t.planner.snap.Account(lane.ID()); !read {
			return &fastpay.NeedError{Lanes: []fastpay.Lane{lane}}
		}
		return nil
	})
	if err != nil {
		return free, err
	}
	if lowest, _ := t.project(lane, nil); lowest.Sign() > 0 {
		free.SetFromBig(lowest)
	}
	return free, nil
}

// project returns the lowest and the last balance of an account while its pending payments execute, followed by next if
// that is not nil. A credit counts from the first payment that cites it. The snapshot must have the account.
func (t *Turn) project(lane fastpay.Lane, next *fastpay.Tx) (lowest, last *big.Int) {
	account, _ := t.planner.snap.Account(lane.ID())
	lowest, last = account.Balance.ToBig(), account.Balance.ToBig()
	counted := make(map[fastpay.ID]bool)
	t.planner.cfg.Replica.Read(func(b *fastpay.Board) {
		execute := func(tx *fastpay.Tx) {
			for _, id := range tx.Envelope().Parents {
				if credit, held := b.Item(id); held && !counted[id] && t.pendingCredit(b, credit, lane) {
					counted[id] = true
					last.Add(last, new(credit.Tx().Amount()).ToBig())
				}
			}
			if last.Sub(last, new(tx.Debit()).ToBig()).Cmp(lowest) < 0 {
				lowest.Set(last)
			}
		}
		for _, id := range b.LaneFrom(lane.ID(), account.Nonce, math.MaxInt) {
			if tx, _ := b.Tx(id); !b.Stage(id).BadEnd() && (next == nil || id != next.ID()) {
				execute(tx)
			}
		}
		if next != nil {
			execute(next)
		}
	})
	return lowest, last
}

// pendingCredit reports whether a payment adds to a lane's balance after the pinned block.
func (t *Turn) pendingCredit(b *fastpay.Board, credit fastpay.Item, lane fastpay.Lane) bool {
	env := credit.Tx().Envelope()
	if env.Recipient != lane.Sender || env.Asset != lane.Asset || env.Payout || !credit.Proved() || credit.Stage().BadEnd() || b.Unread(credit.ID()) {
		return false
	}
	at, executed := credit.Landed()
	return !executed || at.Number > t.Block().Number
}

func (t *Turn) reserved(lane fastpay.Lane) uint256.Int {
	if t.planner.cfg.Reserved == nil {
		return uint256.Int{}
	}
	return t.planner.cfg.Reserved(lane.Sender, lane.Asset)
}

// checkReserve refuses a payment that would promise the reserved part of its payer's balance.
func (t *Turn) checkReserve(tx *fastpay.Tx) error {
	reserved := t.reserved(tx.Lane())
	if reserved.IsZero() {
		return nil
	}
	if _, left := t.project(tx.Lane(), tx); left.Cmp(reserved.ToBig()) < 0 {
		return fastpay.Errorf("%w: %v are reserved for chain fees while this wallet settles incoming payments: pay less, or wait until they are final",
			fastpay.TemporaryUnavailable, fastpay.Units("reserved", reserved.ToBig()))
	}
	return nil
}

// deductReserve removes the reserved part of a balance from the spendable amounts.
func (t *Turn) deductReserve(lane fastpay.Lane, funds *fastpay.Funds) {
	reserved := t.reserved(lane)
	if reserved.IsZero() {
		return
	}
	for _, spendable := range []*big.Int{funds.Spendable, funds.SpendableInAll} {
		if spendable != nil && spendable.Sign() > 0 && spendable.Sub(spendable, reserved.ToBig()).Sign() < 0 {
			spendable.SetUint64(0)
		}
	}
}

package settle

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// maxUnchecked is the number of payments per lane and block that are submitted without checking the payer's balance. It
// saves a read for most payments, and their reverts show all peers that the payer has voided them.
const maxUnchecked = 8

// errVoided is the result of a payment that would revert.
var errVoided = errors.New("the payer's balance no longer covers the payment")

// outflow sums the debits of a lane's payments that were submitted since the newest block.
type outflow struct {
	count     int
	next      uint64 // the slot after the last of them
	debits    uint256.Int
	balance   uint256.Int
	available *uint256.Int // the balance, plus open credits if it is short; nil until it is read
}

// checkVoided returns errVoided if a payment would revert because its payer has moved the money away. A revert costs
// the sponsor gas and pays no fee. In a network without fees every payment is a loss, so nothing is checked.
func (d *direct) checkVoided(ctx context.Context, u *unsettled, c *fastpay.Committee) error {
	if c.Fees().IsZero() {
		return nil
	}
	tx, debit := u.tx, u.tx.Debit()
	o := d.outflows[tx.LaneID()]
	if o == nil || tx.Seq() < o.next { // the lane is being submitted again
		o = new(outflow)
		d.outflows[tx.LaneID()] = o
	}
	o.count, o.next = o.count+1, tx.Seq()+1
	o.debits.Add(&o.debits, &debit)
	if o.count <= maxUnchecked && u.failure == nil {
		return nil
	}
	lane := tx.Lane()
	if o.available == nil {
		balance, err := d.cfg.Chain.BalanceAt(ctx, d.head.Number, d.head.Hash, lane.Asset, lane.Sender)
		if d.cfg.CountRead("payer", err); err != nil {
			logger.Debugw("reading the payer's balance failed, sending the payment anyway", "tx", tx.ID(), "error", err) // an expiry costs more than a revert
			return nil
		}
		o.balance, o.available = balance, balance.Clone()
	}
	if o.available.Lt(&o.debits) {
		o.available.Add(&o.balance, d.credits(lane.Asset, lane.Sender))
	}
	if o.available.Lt(&o.debits) {
		return fmt.Errorf("%w: %s units are available at block %d", errVoided, o.available.Dec(), d.head.Number)
	}
	return nil
}

// credits returns the sum of the open payments to an account.
func (d *direct) credits(asset, account common.Address) *uint256.Int {
	sum := new(uint256.Int)
	for _, u := range d.open {
		if u.tx.Recipient() == account && u.tx.Lane().Asset == asset {
			e := u.tx.Envelope()
			sum.Add(sum, &e.Amount)
		}
	}
	return sum
}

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

// outflow sums the debits of a lane's open payments, up to the last one that was submitted since the newest block.
type outflow struct {
	count     int    // of those that were submitted since that block
	next      uint64 // the slot after the last of them
	debits    uint256.Int
	balance   uint256.Int
	available *uint256.Int // the balance, plus submitted credits if it is short; nil until it is read
}

// checkVoided returns errVoided if a payment would revert for lack of money. It reads the payer's balance in two cases:
//
//   - The network has fees. If the payer has moved the money away, each revert costs the sponsor gas and pays no fee.
//   - This validator has not voted for the payment. It may then have missed a credit that an executed predecessor cites.
func (d *direct) checkVoided(ctx context.Context, h *attempt, c *fastpay.Committee) error {
	tx := h.payment.tx
	o := d.addOutflow(tx)
	mayLoseFees := !c.Fees().IsZero() && (o.count > maxUnchecked || h.payment.failure != nil)
	mayLackCredit := !h.promised && tx.Seq() > 0
	if !mayLoseFees && !mayLackCredit {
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

// addOutflow adds a payment to the outflow of its lane, and returns that outflow.
func (d *direct) addOutflow(tx *fastpay.Tx) *outflow {
	o := d.outflows[tx.LaneID()]
	if o == nil || tx.Seq() < o.next { // the lane is being submitted again
		o = new(outflow)
		d.outflows[tx.LaneID()] = o
	}
	if tx.Seq() > o.next {
		o.debits.Clear()
		for below := d.open[tx.Envelope().Prev]; below != nil; below = d.open[below.tx.Envelope().Prev] {
			o.debits.Add(&o.debits, new(below.tx.Debit()))
		}
	}
	o.count, o.next = o.count+1, tx.Seq()+1
	o.debits.Add(&o.debits, new(tx.Debit()))
	return o
}

// credits returns the sum of the open payments to an account that the node has accepted, and that therefore execute
// before a payment that is submitted now. It is zero if the chain does not keep the order of submission.
func (d *direct) credits(asset, account common.Address) *uint256.Int {
	sum := new(uint256.Int)
	if !d.cfg.InOrder {
		return sum
	}
	for _, u := range d.open {
		if u.tx.Recipient() == account && u.tx.Lane().Asset == asset && !u.sent.time.IsZero() {
			e := u.tx.Envelope()
			sum.Add(sum, &e.Amount)
		}
	}
	return sum
}

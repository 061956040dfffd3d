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

// coverCheck is a payment whose payer's balance must cover it.
type coverCheck struct {
	attempt *attempt
	outflow *outflow
	debits  uint256.Int // of the outflow, up to this payment
}

// markVoided marks the attempts of a wave that would revert for lack of money. It reads a payer's balance in two cases:
//
//   - The network has fees. If the payer has moved the money away, each revert costs the sponsor gas and pays no fee.
//   - This validator has not voted for the payment. It may then have missed a credit that an executed predecessor cites.
func (d *direct) markVoided(ctx context.Context, wave []*attempt) {
	var checks []coverCheck
	for _, h := range wave {
		tx := h.payment.tx
		o := d.addOutflow(tx)
		c, _ := d.cfg.Rules.Committee(tx.CommitteeID()) // the Board holds no payments of unknown committees
		mayLoseFees := !c.Fees().IsZero() && (o.count > maxUnchecked || h.payment.failure != nil)
		mayLackCredit := !h.promised && tx.Seq() > 0
		if !mayLoseFees && !mayLackCredit {
			continue
		}
		checks = append(checks, coverCheck{h, o, o.debits})
	}
	for _, asset := range d.cfg.Rules.Assets() {
		d.readPayers(ctx, asset.Address, checks)
	}
	for i := range checks {
		checks[i].attempt.voided = d.shortfall(&checks[i])
	}
}

// readPayers reads the balances in one asset that the checks require and that are not known yet.
func (d *direct) readPayers(ctx context.Context, asset common.Address, checks []coverCheck) {
	unread := make(map[common.Address]*outflow)
	var owners []common.Address
	for _, c := range checks {
		if lane := c.attempt.payment.tx.Lane(); lane.Asset == asset && c.outflow.available == nil && unread[lane.Sender] == nil {
			unread[lane.Sender], owners = c.outflow, append(owners, lane.Sender)
		}
	}
	if len(owners) == 0 {
		return
	}
	batch, batchErr := []uint256.Int(nil), errors.ErrUnsupported
	if d.cfg.Balances != nil {
		batch, batchErr = d.cfg.Balances.BalancesAt(ctx, d.head.Number, d.head.Hash, asset, owners)
	}
	for i, owner := range owners {
		var err error
		o := unread[owner]
		if batchErr == nil {
			o.balance = batch[i]
		} else { // one unreadable balance must not exempt the other payers from the check
			o.balance, err = d.cfg.Chain.BalanceAt(ctx, d.head.Number, d.head.Hash, asset, owner)
		}
		if d.cfg.CountRead("payer", err); err != nil {
			logger.Debugw("reading a payer's balance failed, sending its payments anyway", "payer", owner, "error", err)
			continue
		}
		o.available = o.balance.Clone()
	}
}

// shortfall returns errVoided if the payer's balance does not cover a payment. A balance that could not be read counts as
// sufficient, because an expiry costs more than a revert.
func (d *direct) shortfall(c *coverCheck) error {
	o, lane := c.outflow, c.attempt.payment.tx.Lane()
	if o.available == nil {
		return nil
	}
	if o.available.Lt(&c.debits) {
		o.available.Add(&o.balance, d.credits(lane.Asset, lane.Sender))
	}
	if o.available.Lt(&c.debits) {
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
		if u.tx.Recipient() == account && u.tx.Lane().Asset == asset && u.wasSent() {
			e := u.tx.Envelope()
			sum.Add(sum, &e.Amount)
		}
	}
	return sum
}

package simulator

import (
	"bytes"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

// The checkers in this file compare each log of the vault with the rules of section 11, before the ledger records it.
// They require mu.

const checkContract = "the vault follows the rules"

// payoutGas is the gas that must remain for a payout.
const payoutGas = 1_000_000

// transaction is a transaction that has called the vault.
type transaction struct {
	From  common.Address
	Gas   hexutil.Uint64
	Calls []chainCall
}

type chainCall struct{ Input hexutil.Bytes }

// transactionOf returns the transaction that has emitted a log.
func (w *world) transactionOf(l *types.Log) *transaction {
	if w.chain.lastHash != l.TxHash {
		w.chain.lastHash, w.chain.last = l.TxHash, new(transaction)
		if err := w.node.Call(w.chain.last, "eth_getTransactionByHash", l.TxHash); err != nil {
			w.failLocked(checkSimulator, "reading a transaction: %v", err)
		}
	}
	return w.chain.last
}

func (w *world) checkExecution(id common.Hash, tx *transaction) {
	p := w.payments.byID[id]
	if p == nil {
		w.failLocked(checkContract, "the vault has executed %s, which nobody has sent", short(id))
		return
	}
	hasSignature := func(c chainCall) bool { return bytes.Contains(c.Input, p.tx.Signature()) }
	var problem string
	switch now := time.Now(); {
	case !p.isCertifiable() && !p.forged:
		problem = "it is not certified"
	case p.Seq != w.chain.nonce(p.Sender):
		problem = "it is not the next of its lane"
	case p.ValidBefore <= chainNow():
		problem = "it has expired"
	case p.epoch.successor != nil && w.chain.appointed[p.epoch.successor.committee.ID()] > 0 && p.ValidBefore > p.epoch.successor.committee.Start():
		problem = "it outlives its epoch"
	case w.balance(p.Sender) < p.debit():
		problem = "its payer has only " + money(w.balance(p.Sender))
	case w.chain.periods(p.Sender, frozen).cover(now, now):
		problem = "its payer is frozen"
	case !slices.ContainsFunc(tx.Calls, hasSignature):
		problem = "the call lacks its payer's signature"
	case p.Payout && tx.Gas < payoutGas:
		problem = "the call has too little gas for a payout"
	default:
		return
	}
	w.failLocked(checkContract, "the vault has executed %s, although %s", w.describe(p), problem)
}

// checkDeposit checks a deposit whose tokens the ledger has already moved.
func (w *world) checkDeposit(m *move) {
	if held := w.chain.balances[holding{testnet.Asset, w.vault()}] - int64(m.amount); held < w.owed() {
		w.failLocked(checkContract, "the vault has taken a deposit while it held %s and owed %s", money(held), money(w.owed()))
	}
}

// checkPayout checks a payout that has left the vault.
func (w *world) checkPayout(payee common.Address) {
	if now := time.Now(); w.chain.periods(payee, refuses).cover(now, now) {
		w.failLocked(checkContract, "the vault has paid out to %s, which refuses transfers", w.nameOf(payee))
	}
}

func (w *world) checkExitRequest(owner common.Address, tx *transaction) {
	switch now := time.Now(); {
	case tx.From != owner:
		w.failLocked(checkContract, "%s has started an exit of %s", w.nameOf(tx.From), w.nameOf(owner))
	case w.chain.periods(owner, exiting).cover(now, now):
		w.failLocked(checkContract, "%s has started an exit while another is pending", w.nameOf(owner))
	}
}

func (w *world) checkExit(owner common.Address, tx *transaction) {
	requested := timeOf(chainNow() - w.maxLife + 1).Add(-time.Nanosecond) // block times are whole seconds
	switch {
	case tx.From != owner:
		w.failLocked(checkContract, "%s has completed an exit of %s", w.nameOf(tx.From), w.nameOf(owner))
	case !w.chain.periods(owner, exiting).cover(requested, time.Now()):
		w.failLocked(checkContract, "%s has left the vault without waiting for the exit delay", w.nameOf(owner))
	}
}

func (w *world) checkAppointment(committee common.Hash) {
	isChosen := func(e *epoch) bool {
		return e.committee.ID() == committee && (e == w.epochs[0] || e.predecessor.successor == e)
	}
	if !slices.ContainsFunc(w.epochs, isChosen) {
		w.failLocked(checkContract, "the vault has appointed committee %s, which the operators have not chosen", short(committee))
	}
}

package tempo

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// txTransfers holds the TIP-20 transfers that one transaction logged.
type txTransfers struct {
	plain   []Transfer
	memos   []tx76.MemoTransfer
	blocked []tx76.Blocked
}

// add records a log if it describes a transfer. Any contract can emit logs of the same form, so only those of tokens
// and of the receive policy guard count.
func (e *txTransfers) add(log *types.Log) {
	if blocked, ok := ParseTransferBlocked(log); ok {
		e.blocked = append(e.blocked, blocked)
		return
	}
	if !IsTIP20(log.Address) {
		return
	}
	if transfer, ok := ParseTransfer(log); ok {
		e.plain = append(e.plain, transfer)
	} else if transfer, ok := ParseTransferWithMemo(log); ok {
		e.memos = append(e.memos, transfer)
	}
}

// hasMemoFrom reports whether there is a transfer with a memo from an account.
func (e *txTransfers) hasMemoFrom(from common.Address) bool {
	return slices.ContainsFunc(e.memos, func(m tx76.MemoTransfer) bool { return m.From == from })
}

// reset removes all transfers and keeps the allocated memory.
func (e *txTransfers) reset() { e.plain, e.memos, e.blocked = e.plain[:0], e.memos[:0], e.blocked[:0] }

// fillOutcome stores the transfers from the outcome's sender in the outcome.
func (e *txTransfers) fillOutcome(o *tx76.Outcome) {
	o.Transfers, o.Plain, o.Blocked = nil, 0, nil
	for _, b := range e.blocked {
		if b.Transfer.From == o.Sender {
			o.Blocked = append(o.Blocked, b)
		}
	}
	for _, m := range e.memos {
		if m.From == o.Sender {
			o.Transfers = append(o.Transfers, m)
		}
	}
	switch len(o.Transfers) {
	case 0:
		return
	case 1: // the common case: a payment
		if slices.Contains(e.plain, plainTransfer(&o.Transfers[0])) {
			o.Plain = 1
		}
		return
	}
	// There may be further Transfer logs, at least for the fee, so each memo log is paired with an equal Transfer log
	// at any position.
	plain := make(map[Transfer]int, len(e.plain))
	for _, transfer := range e.plain {
		plain[transfer]++
	}
	for i := range o.Transfers {
		if t := plainTransfer(&o.Transfers[i]); plain[t] > 0 {
			plain[t]--
			o.Plain++
		}
	}
}

// plainTransfer returns the Transfer log that accompanies a TransferWithMemo log.
func plainTransfer(m *tx76.MemoTransfer) Transfer {
	return Transfer{Token: m.Token, From: m.From, To: m.To, Amount: m.Amount}
}

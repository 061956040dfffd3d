//go:build e2e

package search

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// This file presents a reference ledger to the product, as a chain node would.

// outcome returns the receipt of the transaction that took a slot.
func (n *network) outcome(a account, seq uint8, use slotUse) tx76.Outcome {
	lane := n.lane(a)
	o := tx76.Outcome{Sender: lane.Sender, NonceKey: lane.NonceKey(n.committees[0]), Nonce: uint64(seq)}
	if !use.byPayment {
		o.Success, o.TxHash = true, foreignHash(a, seq)
		return o
	}
	p := n.payments[use.payment]
	o.TxHash = p.chainHash()
	if !use.settled {
		o.Attempted = p.tx.ID()
		return o
	}
	o.Success, o.Plain, o.VaultFee = true, 1, units(p.fee)
	o.Transfers = []tx76.MemoTransfer{{Token: usd, From: lane.Sender, To: n.addresses[p.to], Amount: units(p.amount), Memo: p.tx.ID()}}
	return o
}

// snapshot returns everything that a decision can read at a block.
func (n *network) snapshot(l *accounts) *fastpay.Snapshot {
	s := fastpay.NewSnapshot(fastpay.Block{Number: 1, Time: timeOf(l.tick)})
	for a := range account(payers) {
		last := n.outcome(a, l.nonce[a]-1, l.last[a]) // ignored at nonce 0
		state, err := fastpay.NewAccount(n.lane(a), units(l.balance[a]), uint64(l.nonce[a]), &last)
		n.must(err)
		state.Exiting = l.exitDue[a] > 0
		s.SetAccount(n.lane(a), state)
		for _, payee := range n.addresses {
			s.SetPolicy(fastpay.Transfer{Asset: usd, Sender: n.addresses[a], Recipient: payee}, nil)
		}
	}
	return s
}

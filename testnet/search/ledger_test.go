//go:build e2e

package search

// ledger is the reference model of the chain's state. It uses no code of the product.
type ledger struct {
	accounts
	used    set // payments that have taken their slot
	settled set // those of them that did not revert
	exited  [payers]bool
}

// accounts is the part of a ledger that a validator reads.
type accounts struct {
	tick    uint8
	balance [payers]uint16
	nonce   [payers]uint8
	last    [payers]slotUse // of the slot below the nonce
	exitDue [payers]uint8   // the tick from which a pending exit can be completed, or 0
}

// slotUse says what took a slot: a payment or, for the zero value, a foreign transaction.
type slotUse struct {
	byPayment, settled bool
	payment            uint8
}

// firstLedger returns the state in which every search starts.
func (n *network) firstLedger() (l ledger) {
	copy(l.balance[:], n.balances)
	return l
}

// execute submits a payment. It reports whether the chain included it, in which case it either settled or reverted. A
// vault skips a payment instead of reverting it, and requires a quorum, which the caller must check.
func (n *network) execute(l *ledger, i int) (included bool) {
	p := n.payments[i]
	funded := l.balance[p.from] >= p.debit()
	if p.seq != l.nonce[p.from] || n.expired(&l.accounts, p) || n.vault && !funded {
		return false
	}
	l.takeSlot(p.from, slotUse{byPayment: true, settled: funded, payment: uint8(i)})
	l.used |= only(i)
	if funded {
		l.settled |= only(i)
		l.balance[p.from] -= p.debit()
		if p.to != shop && !p.payout {
			l.balance[p.to] += p.amount
		}
	}
	return true
}

// settle returns the ledger after a payment, and reports whether the payment settles.
func (n *network) settle(l ledger, i int) (ledger, bool) {
	included := n.execute(&l, i)
	return l, included && l.settled.has(i)
}

func (l *ledger) takeSlot(a account, use slotUse) {
	l.nonce[a]++
	l.last[a] = use
}

// expired reports whether no later block can execute a payment. A vault also refuses one that outlives its epoch.
func (n *network) expired(l *accounts, p *payment) bool {
	return p.expiry <= l.tick || n.vault && n.handover > 0 && p.committee == 0 && p.expiry > n.handover
}

// advanceExit returns the ledger after an account has requested an exit or completed one that is due, and reports whether
// it can do either.
func (n *network) advanceExit(l ledger, a account) (ledger, bool) {
	switch due := l.exitDue[a]; {
	case l.exited[a] || l.tick < due:
		return l, false
	case due == 0:
		l.exitDue[a] = l.tick + n.maxLife
	default:
		l.balance[a], l.exitDue[a], l.exited[a] = 0, 0, true
	}
	return l, true
}

// live returns those of the payments that have not expired and whose slots are unused.
func (n *network) live(l *accounts, payments set) (live set) {
	for i := range payments.all() {
		if p := n.payments[i]; p.seq >= l.nonce[p.from] && !n.expired(l, p) {
			live |= only(i)
		}
	}
	return live
}

// livePath reports whether a payment and its pending predecessors are live.
func (n *network) livePath(l *accounts, i int) bool {
	for ; i >= 0 && n.live(l, only(i)) != 0; i = n.payments[i].below {
		if p := n.payments[i]; p.seq == l.nonce[p.from] {
			return true
		}
	}
	return false
}

// canSettle reports whether some sequence of the given payments settles payment i.
func (n *network) canSettle(from ledger, payments set, i int) bool {
	seen := make(map[set]bool)
	var try func(ledger) bool
	try = func(l ledger) bool {
		if _, ok := n.settle(l, i); ok {
			return true
		}
		seen[l.settled] = true
		for j := range payments.all() {
			if next, ok := n.settle(l, j); ok && !seen[next.settled] && try(next) {
				return true
			}
		}
		return false
	}
	return try(from)
}

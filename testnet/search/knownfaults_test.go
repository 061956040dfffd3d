//go:build e2e

package search

// This file excepts two open faults of package fastpay from I11. In both, a payee accepts a payment without the QC of a
// credit that the payment needs. Delete each exception with its fault.

// hasKnownFault reports whether one of the faults affects a payee's closure.
func (s *search) hasKnownFault(o observer, r reliance, certified set, head *ledger) bool {
	lacking := s.live(&o.ledger.accounts, certified&^o.qcs)
	for _, i := range []byte(r.closure) {
		p := s.payments[i]
		if s.missesExit(o, p.from, head) && p.parents&lacking != 0 || !s.vault && s.predecessorCites(&o.ledger, p, lacking) {
			return true
		}
	}
	return false
}

// predecessorCites reports whether a pending predecessor of a payment cites one of the credits. Once the payer's balance
// has covered that predecessor without the credit, closure.addCredits also omits the credit for its successors
// (record.funded). The universe "a child that was executed early" shows this.
func (s *search) predecessorCites(l *ledger, p *payment, credits set) bool {
	for i := p.below; i >= 0 && !l.used.has(i); i = s.payments[i].below {
		if s.payments[i].parents&credits != 0 {
			return true
		}
	}
	return false
}

// missesExit reports whether an account has completed an exit after the payee's finalized block. closure.debit counts the
// balance at that block even if the exit was pending there. The universe "vault/a credit after an exit" shows this.
func (s *search) missesExit(o observer, a account, head *ledger) bool {
	return head.exited[a] && (!o.ledger.exited[a] || o.history == awaitsFinality)
}

//go:build e2e

package search

// hasKnownFault reports whether a closure is affected by an open fault of package fastpay, which violates I8 and I11 in
// ordinary accounts. Once a payer's balance has covered a payment without a credit whose QC the Board lacks, the Board also
// omits that credit from the closures of the payment's successors, which may need it.
//
// TODO: delete this file when closure.addCredits no longer applies record.funded to successors. The universe "a child that
// was executed early" fails without it until then.
func (s *search) hasKnownFault(o observer, r reliance, certified set) bool {
	lacking := s.live(&o.ledger.accounts, certified&^o.qcs)
	for _, i := range []byte(r.closure) {
		for j := s.payments[i].below; j >= 0 && !o.ledger.used.has(j); j = s.payments[j].below {
			if s.payments[j].parents&lacking != 0 {
				return true
			}
		}
	}
	return false
}

package fastpay

import "testing"

// A decision can end in a refusal before it has read the policy of a predecessor's credit. The next decision must still
// count that credit.
func TestRefusedDecisionHidesNoCredit(t *testing.T) {
	s := newScene(t, 10, 0, 0)
	credit := s.certified(s.pay(0, 1, 10))
	spent := s.certified(s.pay(1, 2, 5, citing(credit)))
	s.me.snap.SetPolicy(Transfer{usd, account(1), account(2)}, nil)
	decide := func(tx *Tx) error {
		_, err := answer(s.me, func() (*Promise, error) { return s.me.ledger.Decide(tx, s.me.snap, s.me.now) })
		return err
	}
	refused(t, decide(s.pay(1, 2, 5, on(spent), until(s.me.now+1))), Expired, "settlement requires")
	noError(t, decide(s.pay(1, 2, 5, on(spent))))
}

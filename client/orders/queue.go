package orders

import "github.com/ethereum/go-ethereum/common"

// line names messages that are told one after the other. A payer has one for its payments and one for its
// transfers: a receiver that wants a QC refuses every transfer, and that must hold up no payment.
type queueKey struct {
	payer     common.Address
	transfers bool
}

func (s *storedOrder) queue() queueKey { return queueKey{s.Payer, s.Transfer != nil} }

package orders

import "github.com/ethereum/go-ethereum/common"

// queueKey identifies a queue of messages that are delivered in order. A payer has one queue for payments and one for
// ordinary transfers, because a receiver that requires a QC refuses every transfer, and that must not block payments.
type queueKey struct {
	payer     common.Address
	transfers bool
}

func (s *storedOrder) queue() queueKey { return queueKey{s.Payer, s.Transfer != nil} }

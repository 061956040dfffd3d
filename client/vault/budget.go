package vault

import (
	"sync"

	"github.com/holiman/uint256"
)

// Budget limits the chain fees that a [Client] pays, in units of the fee token.
type Budget interface {
	// Remaining returns the amount that can still be reserved.
	Remaining() uint256.Int
	// Reserve is called with a transaction's maximum fee before the transaction is sent. It returns a [*BudgetError] if the
	// fee exceeds the remaining amount. The client calls commit with the actual fee, unless the outcome stays unknown.
	Reserve(fee uint256.Int) (commit func(paid uint256.Int) error, err error)
}

// NewBudget returns a budget of a fixed total. It is safe for concurrent use.
func NewBudget(total uint256.Int) Budget { return &fixedBudget{remaining: total} }

type fixedBudget struct {
	mu        sync.Mutex
	remaining uint256.Int
}

func (b *fixedBudget) Remaining() uint256.Int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.remaining
}

func (b *fixedBudget) Reserve(fee uint256.Int) (func(uint256.Int) error, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if fee.Gt(&b.remaining) {
		return nil, &BudgetError{Fee: fee, Remaining: b.remaining}
	}
	b.remaining.Sub(&b.remaining, &fee)
	return func(paid uint256.Int) error {
		b.mu.Lock()
		defer b.mu.Unlock()
		if paid.Lt(&fee) {
			b.remaining.Add(&b.remaining, paid.Sub(&fee, &paid))
		}
		return nil
	}, nil
}

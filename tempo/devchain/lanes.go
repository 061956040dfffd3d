package devchain

import (
	"slices"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// generalGasLimit is the gas that the transactions of a block share if they are not in the payment lane.
const generalGasLimit = 30_000_000

// isPayment reports whether a transaction belongs to the payment lane (TIP-1010): all its calls go to TIP-20 tokens.
// Tempo also restricts their functions (TIP-1045), but permits those that a token of this chain has.
func isPayment(tx *tx76.Transaction) bool {
	return !slices.ContainsFunc(tx.Calls, func(c tx76.Call) bool { return c.To == nil || !tempo.IsTIP20(*c.To) })
}

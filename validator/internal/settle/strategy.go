package settle

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/holiman/uint256"
)

// strategy is the way in which payments reach the chain. Only the settler's goroutine calls it, unless noted.
type strategy interface {
	// follow observes the Board before the settler applies its changes.
	follow(b *fastpay.Board)
	// hasTurn reports whether this validator should submit a payment now.
	hasTurn(u *unsettled, seat Seat) bool
	// turnsSince counts the turns that have ended since m.
	turnsSince(m mark) uint64
	// inFlight reports whether the node has accepted a payment that must not be sent again yet. until is the time at
	// which that ends, or zero if time alone does not end it.
	inFlight(u *unsettled) (until time.Time, ok bool)
	// submit sends queued payments, and reports whether the node accepted any.
	submit(ctx context.Context) bool
	// gatherTime returns how long new payments accumulate after a submission.
	gatherTime() time.Duration
	// expectedGas returns a payment's share of the backlog. Any goroutine may call it under the admission's lock.
	expectedGas(tx *fastpay.Tx) uint64
	// creditDelay returns how long each level of pending credits may delay a payment. Any goroutine may call it.
	creditDelay() time.Duration
	// judgeBacklog is the health condition "backlog". Any goroutine may call it.
	judgeBacklog(was health.Severity) health.Finding
}

// kind holds the properties of one kind of lane.
type kind struct {
	newStrategy func(*Settler) (strategy, error)
	// worstCost returns the highest cost of settling a payment at the usual tip, in units of the fee token.
	worstCost func(rules *fastpay.Rules, c *fastpay.Committee, e fastpay.Envelope, signatureSize int) *uint256.Int
	capacity  capacity
	// sharesLimit means that all validators wait for the same block space, so the backlog affects their turns. Otherwise
	// each one's node is a limit of its own, and a slow validator must not keep its turns.
	sharesLimit bool
	// outbidText and outbidRemedy are the health finding for payments that the node refuses for their price.
	outbidText, outbidRemedy string
}

func kindOf(lanes fastpay.LaneKind) kind {
	k := kind{
		newStrategy:  func(s *Settler) (strategy, error) { return newDirect(s), nil },
		worstCost:    transactionCost,
		capacity:     paymentLane,
		outbidText:   "the chain's node has refused %d certified payments for their price",
		outbidRemedy: "they are submitted again every second; if the problem lasts, have the operators choose a committee with a higher tip (allegro committee propose --tip)",
	}
	switch lanes {
	case fastpay.SubBlockLane:
		k.newStrategy = func(s *Settler) (strategy, error) { return newSubBlock(s), nil }
	case fastpay.VaultLane:
		k = kind{
			newStrategy:  newVaultBatcher,
			worstCost:    batchCost,
			capacity:     capacity{blockGas: vaultlist.BlockGas, minWindow: 8, maxWindow: 8},
			sharesLimit:  true,
			outbidText:   "the chain's node has refused the settlement batches of %d certified payments for their price",
			outbidRemedy: "the tip rises with each turn: check that the sponsor can afford it",
		}
	}
	return k
}

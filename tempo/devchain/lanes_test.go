//go:build e2e

package devchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// A contract call waits if its gas limit does not fit into the rest of the general lane. A later call with a lower limit
// overtakes it, and payments are not affected.
func TestContractCallsShareTheGeneralLane(t *testing.T) {
	c := start(t, today)
	send := func(key, gas uint64, call tx76.Call) common.Hash {
		tx := offering(draft(0, call), 1)
		tx.NonceKey, tx.Gas = *uint256.NewInt(key), gas
		return c.send(c.sign(tx, c.alice))
	}
	call := tx76.Call{To: &c.carol.address}
	first, large, small := send(1, 30_000_000, call), send(2, 29_900_000, call), send(3, 29_000_000, call)
	payment := send(4, 30_000_000, pay(c.bob, usd(1)))
	c.ordered(c.mine(), first, small, payment)
	c.ordered(c.mine(), large)
}

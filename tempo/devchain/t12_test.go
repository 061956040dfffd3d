//go:build e2e

package devchain_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

func today(cfg *devchain.Config) { cfg.Fork = devchain.T12 }

// offering sets the price of a transaction: the highest base fee and a tip, in gwei.
func offering(tx *tx76.Transaction, tip uint64) *tx76.Transaction {
	tx.MaxPriorityFeePerGas = *uint256.NewInt(tip * 1_000_000_000)
	tx.MaxFeePerGas = *uint256.NewInt(devchain.MaxBaseFee + tip*1_000_000_000)
	return tx
}

// refused checks that a transaction is rejected for the given reason.
func (c *chain) refused(tx *tx76.Transaction, why string) {
	c.t.Helper()
	if _, err := c.submit(tx); err == nil || !strings.Contains(err.Error(), why) {
		c.t.Fatalf("%v, want %q", err, why)
	}
}

// order returns the transactions of a block.
func (c *chain) order(block common.Hash) []common.Hash {
	c.t.Helper()
	var b struct {
		Transactions []common.Hash `json:"transactions"`
	}
	if err := c.rpc.Call(&b, "eth_getBlockByHash", block, false); err != nil {
		c.t.Fatal(err)
	}
	return b.Transactions
}

func (c *chain) ordered(block common.Hash, want ...common.Hash) {
	c.t.Helper()
	if got := c.order(block); fmt.Sprint(got) != fmt.Sprint(want) {
		c.t.Fatalf("block has %v, want %v", got, want)
	}
}

func (c *chain) headerOf(hash common.Hash) *types.Header {
	c.t.Helper()
	h, err := c.client.HeaderByHash(c.t.Context(), hash)
	if err != nil {
		c.t.Fatal(err)
	}
	return h
}

// Under low load the base fee falls to a twentieth of its maximum. A lower price is rejected, and a higher one pays
// only the base fee and the tip.
func TestBaseFeeFollowsTheLoad(t *testing.T) {
	c := start(t, today)
	fees := []uint64{c.headerOf(c.mine()).BaseFee.Uint64(), c.headerOf(c.mine()).BaseFee.Uint64()}
	if want := []uint64{10_500_000_000, 9_187_500_000}; fmt.Sprint(fees) != fmt.Sprint(want) {
		t.Errorf("base fees %v, want %v", fees, want)
	}
	poor := c.sponsored(draft(0, pay(c.bob, usd(1))), c.alice)
	c.refused(poor, "max fee per gas less than block base fee")
	for range 30 {
		c.mine()
	}
	hash := c.send(c.sponsored(offering(draft(0, pay(c.bob, usd(1))), 1), c.alice))
	block := c.headerOf(c.mine())
	if got := block.BaseFee.Uint64(); got != devchain.MinBaseFee {
		t.Errorf("base fee of an idle chain is %d, want %d", got, devchain.MinBaseFee)
	}
	if got := c.receipt(hash).EffectiveGasPrice.Uint64(); got != devchain.MinBaseFee+1_000_000_000 {
		t.Errorf("price %d", got)
	}
	var price hexutil.Uint64
	if err := c.rpc.Call(&price, "eth_gasPrice"); err != nil || uint64(price) != devchain.MinBaseFee {
		t.Errorf("gas price %d, %v", price, err)
	}
}

// A lane is executed in nonce order regardless of arrival, and transactions after a gap stay pending.
func TestNonceGapsWait(t *testing.T) {
	c := start(t, today)
	var lane []*tx76.Transaction
	for i := range uint64(4) {
		lane = append(lane, c.sponsored(offering(draft(i, pay(c.bob, usd(1))), i), c.alice))
	}
	above := c.send(lane[3])
	second := c.send(lane[1])
	first := c.send(lane[0])
	c.ordered(c.mine(), first, second)
	c.ordered(c.mine())
	c.refused(lane[0], "nonce too low: next nonce 2, tx nonce 0")
	third := c.send(lane[2])
	c.ordered(c.mine(), third, above)

	late := draft(9, pay(c.bob, usd(1)))
	late.ValidBefore = uint64(c.clock.Unix()) + 5
	gone := c.send(c.sponsored(offering(late, 1), c.alice))
	for range 6 {
		c.mine()
	}
	var tx any
	if err := c.rpc.Call(&tx, "eth_getTransactionByHash", gone); err != nil || tx != nil {
		t.Errorf("a transaction that can never run is still pending: %v, %v", tx, err)
	}
}

// A block orders transactions by highest tip, and then by arrival.
func TestTipsDecideTheOrder(t *testing.T) {
	c := start(t, today)
	on := func(key, tip uint64) *tx76.Transaction {
		tx := offering(draft(0, pay(c.bob, usd(1))), tip)
		tx.NonceKey = *uint256.NewInt(key)
		return c.sponsored(tx, c.alice)
	}
	none, one, two, other := c.send(on(1, 0)), c.send(on(2, 1)), c.send(on(3, 2)), c.send(on(4, 1))
	c.ordered(c.mine(), two, one, other, none)
}

// A replacement for the same nonce must offer 10% more.
func TestReplacement(t *testing.T) {
	c := start(t, today)
	first := c.send(c.sponsored(offering(draft(0, pay(c.bob, usd(1))), 1), c.alice))
	c.refused(c.sponsored(offering(draft(0, pay(c.carol, usd(1))), 1), c.alice), "replacement transaction underpriced")
	c.refused(c.sponsored(offering(draft(0, pay(c.carol, usd(1))), 2), c.alice), "replacement transaction underpriced")
	better := c.send(c.sponsored(offering(draft(0, pay(c.carol, usd(1))), 3), c.alice))
	c.ordered(c.mine(), better)
	c.missing(first)
}

// A full pool evicts the lowest-priced transaction. If that is the new one, the response says so, and it can be
// resubmitted later.
func TestFullPoolKeepsTheHighestBids(t *testing.T) {
	c := start(t, today, withPoolLimit(2))
	on := func(key, tip uint64) *tx76.Transaction {
		tx := offering(draft(0, pay(c.bob, usd(1))), tip)
		tx.NonceKey = *uint256.NewInt(key)
		return c.sponsored(tx, c.alice)
	}
	free, cheap := on(1, 0), on(2, 1)
	c.send(free)
	kept := c.send(cheap)
	c.refused(on(3, 0), "txpool is full")
	best := c.send(on(4, 2)) // silently evicts the free transaction
	node := c.Dial(tempo.Options{})
	defer node.Close()
	if _, err := node.Send(t.Context(), free.Encode()); !errors.Is(err, tempo.ErrOutbid) {
		t.Errorf("%v, want %v", err, tempo.ErrOutbid)
	}
	c.ordered(c.mine(), best, kept)
	again := c.send(free)
	c.ordered(c.mine(), again)
}

// A chain at T12 replays to the same blocks.
func TestTodaysChainGoesOn(t *testing.T) {
	c := start(t, today, storedIn(t.TempDir()))
	for i := range uint64(3) {
		c.send(c.sponsored(offering(draft(2-i, pay(c.bob, usd(1))), i), c.alice))
	}
	block := c.mine()
	fee := c.headerOf(c.mine()).BaseFee
	next := c.restart(today)
	if got := next.headerOf(next.mine()).BaseFee; got.Cmp(fee) >= 0 || next.Height() != 3 || len(next.order(block)) != 3 {
		t.Errorf("height %d with base fee %d after %d", next.Height(), got, fee)
	}
}

// A contract and its storage survive a restart.
func TestContractsOutlastARestart(t *testing.T) {
	c := start(t, storedIn(t.TempDir()), today)
	// The contract stores the word in its input, and returns that word when it is called without input.
	code := common.FromHex("36600f5760005460005260206000f35b60003560005500")
	creation := append([]byte{0x60, byte(len(code)), 0x80, 0x60, 0x0b, 0x60, 0, 0x39, 0x60, 0, 0xf3}, code...)
	run := func(call tx76.Call) *types.Receipt {
		hash := c.send(c.sponsored(offering(draft(c.nonce(c.alice), call), 0), c.alice))
		c.mine()
		r := c.receipt(hash)
		require.EqualValues(t, 1, r.Status)
		return r
	}
	contract := run(tx76.Call{Input: creation}).ContractAddress
	word := common.Hash{1, 2, 3}
	run(tx76.Call{To: &contract, Input: word[:]})
	for range 2 {
		require.Equal(t, word[:], c.call(contract, nil))
		c = c.restart(today)
	}
}

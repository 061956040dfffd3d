//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// forwarder returns the creation code of a contract that calls the address at the start of its input with the rest of
// the input, using the given opcode. The contract returns whether the call succeeded.
func forwarder(how vm.OpCode) []byte {
	code := common.FromHex("6020360380602060003760006000826000") // copy the input to memory, and push all but the last arguments
	if how == vm.CALL {
		code = append(code, common.FromHex("6000")...) // no value
	}
	code = append(append(code, common.FromHex("6000355a")...), byte(how))
	code = append(code, common.FromHex("60005260206000f3")...)
	return append([]byte{0x60, byte(len(code)), 0x80, 0x60, 0x0b, 0x60, 0, 0x39, 0x60, 0, 0xf3}, code...)
}

// A contract is the caller of its calls, spends its own money, and continues after a failed call.
func TestContracts(t *testing.T) {
	among(t, withContracts(), func(t *testing.T, c *chain) {
		nonce := uint64(0)
		run := func(calls ...tx76.Call) *types.Receipt {
			tx := draft(nonce, calls...)
			tx.Gas = 5_000_000
			nonce++
			hash := c.send(c.sponsored(tx, c.alice))
			c.mine()
			r, err := c.eth.TransactionReceipt(t.Context(), hash)
			require.NoError(t, err)
			return r
		}
		contracts := make(map[vm.OpCode]common.Address)
		for _, how := range []vm.OpCode{vm.CALL, vm.STATICCALL, vm.DELEGATECALL} {
			contracts[how] = c.nextContract(c.alice)
			r := run(tx76.Call{Input: forwarder(how)})
			require.Equal(t, types.ReceiptStatusSuccessful, r.Status)
		}
		paid := dollars(0)
		pay := func(amount *uint256.Int) []byte { return tempo.EncodeTransfer(c.carol.address, amount) }
		for _, tt := range []struct {
			name  string
			how   vm.OpCode
			input []byte
			goes  bool
		}{
			{"its own money", vm.CALL, pay(dollars(2)), true},
			{"more than it has", vm.CALL, pay(dollars(9)), false},
			{"money in a call that may change nothing", vm.STATICCALL, pay(dollars(1)), false},
			{"a question in such a call", vm.STATICCALL, tempo.EncodeBalanceOf(c.bob.address), true},
			{"a token's code with its own storage", vm.DELEGATECALL, pay(dollars(1)), false},
		} {
			at := contracts[tt.how]
			c.give(tempo.PathUSD, at, dollars(3))
			c.mine()
			input := append(common.LeftPadBytes(tempo.PathUSD[:], 32), tt.input...)
			require.Equal(t, tt.goes, c.view(at, input)[31] == 1, tt.name)
			r := run(call(at, input))
			require.Equal(t, types.ReceiptStatusSuccessful, r.Status, tt.name)
			if tt.goes && tt.how == vm.CALL {
				c.has(person{address: at}, dollars(1))
				paid = dollars(2)
				require.Equal(t, common.BytesToHash(at[:]), r.Logs[1].Topics[1], "%s: who pays", tt.name)
			} else {
				c.has(person{address: at}, dollars(3))
			}
			c.has(c.carol, paid)
		}
	})
}

// A contract's address derives from its creator's transaction count, which increases even if the creation fails.
func TestContractThatIsNotMade(t *testing.T) {
	among(t, withContracts(), func(t *testing.T, c *chain) {
		for nonce, code := range [][]byte{{byte(vm.INVALID)}, forwarder(vm.CALL)} {
			tx := draft(uint64(nonce), tx76.Call{Input: code})
			tx.NonceKey.Clear()
			tx.Gas = 5_000_000
			hash := c.send(c.sponsored(tx, c.bob))
			c.mine()
			r, err := c.eth.TransactionReceipt(t.Context(), hash)
			require.NoError(t, err)
			require.EqualValues(t, nonce, r.Status)
			code, err := c.eth.CodeAt(t.Context(), crypto.CreateAddress(c.bob.address, uint64(nonce)), nil)
			require.NoError(t, err)
			require.Equal(t, nonce == 1, len(code) > 0)
		}
	})
}

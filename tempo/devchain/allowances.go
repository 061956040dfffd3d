package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// Token functions that contracts use and wallets do not.
var (
	selectorAllowance        = selectorFor("allowance(address,address)")
	selectorTransferFrom     = selectorFor("transferFrom(address,address,uint256)")
	selectorTransferPolicyID = selectorFor("transferPolicyId()")
	selectorPaused           = selectorFor("paused()")
	errInsufficientAllowance = revertFor("InsufficientAllowance()")
	topicApproval            = crypto.Keccak256Hash([]byte("Approval(address,address,uint256)"))
)

// slotAllowances is the storage slot of a token's allowances: owner → spender → uint256.
const slotAllowances = 10

// callTokenExtension runs the token functions that only contracts, their users and the issuer need.
func (f frame) callTokenExtension(token common.Address, input []byte) ([]byte, error) {
	args := arguments(input)
	switch selectorOf(input) {
	case selectorTransferPolicyID:
		return encodeInteger(uint256.NewInt(f.transferPolicy(token))), nil
	case selectorChangeTransferPolicy:
		return nil, f.changeTransferPolicy(token, args.number(0))
	case selectorBurnBlocked:
		return nil, f.burnBlocked(token, args.address(0), args.amount(1))
	case selectorPaused:
		return encodeBool(false), nil // these tokens cannot be paused
	case selectorAllowance:
		return encodeInteger(f.integer(f.cell(f.at(token, slotAllowances, keyOf(args.address(0)), keyOf(args.address(1)))))), nil
	case tempo.SelectorApprove:
		spender, amount := args.address(0), args.word(1)
		f.write(f.at(token, slotAllowances, keyOf(f.caller), keyOf(spender)), amount)
		f.log(event(token, []common.Hash{topicApproval, keyOf(f.caller), keyOf(spender)}, amount))
		return encodeBool(true), nil
	case selectorTransferFrom:
		return encodeBool(true), f.transferFrom(token, args.address(0), args.address(1), args.amount(2))
	}
	return nil, errUnknownFunction(token, input)
}

// transferFrom transfers tokens from an account that has given the caller an allowance.
func (f frame) transferFrom(token, from, to common.Address, amount *uint256.Int) error {
	at := f.at(token, slotAllowances, keyOf(from), keyOf(f.caller))
	left := f.integer(f.cell(at))
	if left.Lt(amount) {
		return errInsufficientAllowance
	}
	if unlimited := new(uint256.Int).SetAllOne(); !left.Eq(unlimited) {
		f.write(at, left.Sub(left, amount).Bytes32())
	}
	f.caller = from
	return f.transfer(token, to, amount)
}

// amount returns argument i as a 256-bit integer.
func (a arguments) amount(i int) *uint256.Int {
	w := a.word(i)
	return new(uint256.Int).SetBytes32(w[:])
}

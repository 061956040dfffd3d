package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// What contracts ask of a token beside what wallets do.
var (
	selectorAllowance        = selectorFor("allowance(address,address)")
	selectorTransferFrom     = selectorFor("transferFrom(address,address,uint256)")
	selectorTransferPolicyID = selectorFor("transferPolicyId()")
	selectorPaused           = selectorFor("paused()")
	errInsufficientAllowance = revertFor("InsufficientAllowance()")
	topicApproval            = crypto.Keccak256Hash([]byte("Approval(address,address,uint256)"))
)

// slotAllowances is where a token keeps who may spend how much of whose money: owner → spender → uint256.
const slotAllowances = 10

// callForContracts runs a call of a token that contracts need, and who uses them.
func (f frame) callTokenExtension(token common.Address, input []byte) ([]byte, error) {
	args := arguments(input)
	switch selectorOf(input) {
	case selectorTransferPolicyID:
		return encodeInteger(uint256.NewInt(allowAll)), nil
	case selectorPaused:
		return encodeBool(false), nil // these tokens have no issuer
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

// transferFrom moves tokens of somebody who lets the caller do so.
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

// amount returns an argument that may have 256 bits.
func (a arguments) amount(i int) *uint256.Int {
	w := a.word(i)
	return new(uint256.Int).SetBytes32(w[:])
}

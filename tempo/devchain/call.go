package devchain

import (
	"bytes"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// frame is the context in which one account's calls run. A failed call may leave changes behind, so the frame's user
// must take a snapshot first.
type frame struct {
	*world
	caller  common.Address
	gas     *gasMeter
	fork    Fork
	chainID uint64
	header  *types.Header // of the current block
}

// call runs one call and returns its result. The error is a *revertError or errOutOfGas. A call to an address without
// code succeeds and does nothing.
func (f frame) call(to common.Address, input []byte) ([]byte, error) {
	if err := f.gas.charge(gasCall); err != nil {
		return nil, err
	}
	switch {
	case tempo.IsTIP20(to):
		return f.callToken(to, input)
	case to == tempo.NoncePrecompile:
		return f.callNonces(input)
	case to == tempo.FeeManager:
		return nil, errUnknownFunction(to, input)
	case to == tempo.PolicyRegistry && f.fork.since(T6):
		return f.callRegistry(input)
	case to == tempo.SignatureVerifier && f.fork.since(T12):
		return f.callVerifier(input)
	case to == tempo.ReceivePolicyGuard && f.fork.since(T6):
		return f.callGuard(input)
	case len(f.code(to)) > 0:
		return f.run(to, input)
	default:
		return nil, nil
	}
}

// batch runs the calls of a transaction in order. If the first call creates a contract, batch returns its address.
func (f frame) batch(tx *tx76.Transaction) (created *common.Address, err error) {
	for _, c := range tx.Calls {
		if c.To == nil {
			var nonce *uint64
			if tx.NonceKey.IsZero() {
				nonce = &tx.Nonce
			}
			address, err := f.create(c.Input, nonce)
			if err != nil {
				return nil, err
			}
			created = &address
		} else if _, err := f.call(*c.To, c.Input); err != nil {
			return nil, err
		}
	}
	return created, nil
}

// selectorOf returns the selector of calldata, the zero selector if it is too
// short to have one. No function used here has selector zero.
func selectorOf(input []byte) (s tempo.Selector) {
	if len(input) >= len(s) {
		copy(s[:], input)
	}
	return s
}

// canonicalInput normalizes calldata whose first argument is an address, so that the strict decoders of package tempo
// accept it. Tempo ignores trailing bytes and the upper 12 bytes of an address.
func canonicalInput(input []byte, arguments int) []byte {
	const selector, word = 4, 32
	length := selector + arguments*word
	if len(input) < length {
		return input // decoding will fail
	}
	input = bytes.Clone(input[:length])
	clear(input[selector : selector+word-common.AddressLength])
	return input
}

// callToken runs a call of a TIP-20 token.
func (f frame) callToken(token common.Address, input []byte) ([]byte, error) {
	name, ok := tokenNames[token]
	if !ok {
		return nil, errUninitialized(token)
	}
	switch selectorOf(input) {
	case tempo.SelectorTransfer:
		to, amount, err := tempo.DecodeTransfer(canonicalInput(input, 2))
		if err != nil {
			return nil, errBadArguments(err)
		}
		return encodeBool(true), f.transfer(token, to, &amount)
	case tempo.SelectorTransferWithMemo:
		to, amount, memo, err := tempo.DecodeTransferWithMemo(canonicalInput(input, 3))
		if err != nil {
			return nil, errBadArguments(err)
		}
		return nil, f.transferWithMemo(token, to, &amount, memo)
	case tempo.SelectorBalanceOf:
		account, err := tempo.DecodeBalanceOf(canonicalInput(input, 1))
		if err != nil {
			return nil, errBadArguments(err)
		}
		return encodeInteger(f.balance(token, account)), nil
	case tempo.SelectorTotalSupply:
		return encodeInteger(f.supply(token)), nil
	case tempo.SelectorDecimals:
		return encodeInteger(uint256.NewInt(tempo.Decimals)), nil
	case tempo.SelectorName, tempo.SelectorSymbol:
		return encodeString(name), nil
	default:
		if f.fork.since(T12) {
			return f.callTokenExtension(token, input)
		}
		return nil, errUnknownFunction(token, input)
	}
}

// transfer is pay without a memo.
func (f frame) transfer(token, to common.Address, amount *uint256.Int) error {
	_, err := f.pay(token, to, amount, common.Hash{})
	return err
}

// pay transfers tokens of the caller. If the payee refuses them, they go to the guard, and the call still succeeds.
func (f frame) pay(token, to common.Address, amount *uint256.Int, memo common.Hash) (paid bool, err error) {
	if to == (common.Address{}) || tempo.IsTIP20(to) {
		return false, errInvalidRecipient()
	}
	if f.fork.since(T12) {
		if policy := f.transferPolicy(token); !f.allows(policy, f.caller) || !f.allows(policy, to) {
			return false, errPolicyForbids
		}
	}
	if f.fork.since(T6) {
		if to == tempo.ReceivePolicyGuard {
			return false, errAddressReserved
		}
		if refusal, recovery := f.refusal(token, f.caller, to); refusal != tempo.RefusesNothing {
			return false, f.blockTransfer(tempo.Receipt{Token: token, Recovery: recovery, From: f.caller, To: to, Refusal: refusal, Memo: memo}, amount)
		}
	}
	return true, f.credit(token, f.caller, to, amount)
}

// credit moves tokens and emits the Transfer log.
func (f frame) credit(token, from, to common.Address, amount *uint256.Int) error {
	if f.balance(token, to).IsZero() && !amount.IsZero() {
		if err := f.gas.charge(gasNewBalance); err != nil {
			return err
		}
	}
	if !f.move(token, from, to, amount) {
		return errInsufficientBalance(f.balance(token, from), amount, token)
	}
	f.log(tempo.Transfer{Token: token, From: from, To: to, Amount: *amount}.Log())
	return nil
}

// transferWithMemo is like transfer, but also emits a TransferWithMemo log if the payee is paid.
func (f frame) transferWithMemo(token, to common.Address, amount *uint256.Int, memo common.Hash) error {
	if err := f.gas.charge(gasMemo); err != nil {
		return err
	}
	if paid, err := f.pay(token, to, amount, memo); err != nil || !paid {
		return err
	}
	f.log(tempo.TransferWithMemoLog(tx76.MemoTransfer{Token: token, From: f.caller, To: to, Amount: *amount, Memo: memo}))
	return nil
}

// callNonces runs a call of the nonce precompile.
func (f frame) callNonces(input []byte) ([]byte, error) {
	if selectorOf(input) != tempo.SelectorGetNonce {
		return nil, errUnknownFunction(tempo.NoncePrecompile, nil) // the precompile reverts without data
	}
	account, key, err := tempo.DecodeGetNonce(canonicalInput(input, 2))
	if err != nil {
		return nil, errBadArguments(err)
	}
	if key.IsZero() {
		return nil, errProtocolNonce()
	}
	return encodeInteger(uint256.NewInt(f.nonce(account, &key))), nil
}

// encodeInteger, encodeBool and encodeString return ABI-encoded results.
func encodeInteger(x *uint256.Int) []byte {
	word := x.Bytes32()
	return word[:]
}

func encodeBool(b bool) []byte {
	var x uint256.Int
	if b {
		x.SetOne()
	}
	return encodeInteger(&x)
}

// encodeString supports strings of at most 32 bytes, which is enough for token names.
func encodeString(s string) []byte {
	result := append(encodeInteger(uint256.NewInt(32)), encodeInteger(uint256.NewInt(uint64(len(s))))...)
	return append(result, common.RightPadBytes([]byte(s), 32)...)
}

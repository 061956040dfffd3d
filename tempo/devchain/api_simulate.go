package devchain

import (
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// callJSON is one call of a requestJSON.
type callJSON struct {
	To    *common.Address `json:"to"`
	Value quantity        `json:"value"`
	Data  hexutil.Bytes   `json:"data"`
	Input hexutil.Bytes   `json:"input"`
}

func (c callJSON) call() tx76.Call {
	call := tx76.Call{To: c.To, Value: uint256.Int(c.Value), Input: c.Input}
	if c.Input == nil {
		call.Input = c.Data
	}
	return call
}

// quantity is an integer in hex. viem writes the value 0 of a call as "0x".
type quantity uint256.Int

// UnmarshalText implements [encoding.TextUnmarshaler].
func (q *quantity) UnmarshalText(text []byte) error {
	if string(text) == "0x" {
		return nil
	}
	return (*hexutil.U256)(q).UnmarshalText(text)
}

// requestJSON is the unsigned transaction of eth_call and eth_estimateGas, with Tempo's additional fields. Fees are
// ignored.
type requestJSON struct {
	callJSON
	From     common.Address  `json:"from"`
	Calls    []callJSON      `json:"calls"`
	Gas      hexutil.Uint64  `json:"gas"`
	Nonce    *hexutil.Uint64 `json:"nonce"`
	NonceKey quantity        `json:"nonceKey"`
	KeyType  string          `json:"keyType"`
	KeyID    *common.Address `json:"keyId"` // an access key
}

// calls returns the request's list of calls, followed by its own call if it has one, as on Tempo.
func (r *requestJSON) calls() []tx76.Call {
	var calls []tx76.Call
	for _, c := range r.Calls {
		calls = append(calls, c.call())
	}
	if r.To != nil || len(calls) == 0 {
		calls = append(calls, r.call())
	}
	return calls
}

// callGas is the gas limit of a call that is not charged.
const callGas = 1 << 62

// Call runs a request's calls on the state after a block and returns the result of the last, without changing state. A
// revert is an error with code 3 and the revert data. The gas limit is ignored.
func (a *ethAPI) Call(args requestJSON, ref *rpc.BlockNumberOrHash) (result hexutil.Bytes, err error) {
	b, w, err := a.chain.blockAndState(ref)
	if err != nil {
		return nil, err
	}
	f := frame{world: w, caller: args.From, gas: &gasMeter{limit: callGas}, fork: a.chain.cfg.Fork, chainID: a.chain.cfg.ChainID, header: b.header}
	for _, c := range args.calls() {
		switch {
		case c.To == nil:
			return nil, withCode(codeInvalidParams, unsupported("contract creation"))
		case !c.Value.IsZero():
			return nil, withCode(codeInvalidParams, errors.New("native value transfer not allowed in Tempo mode"))
		}
		if result, err = f.call(*c.To, c.Input); err != nil {
			break
		}
	}
	if w.err != nil {
		return nil, withCode(codeNotFound, w.err)
	}
	return result, err
}

// signatureKinds maps the keyType of a request to its kind of signature.
var signatureKinds = map[string]tx76.Kind{"": tx76.Secp256k1, "secp256k1": tx76.Secp256k1, "p256": tx76.P256, "webAuthn": tx76.WebAuthn}

// unsigned returns the transaction that a request describes. Its nonce defaults to the next one in w, and its gas limit
// to the highest possible.
func (r *requestJSON) unsigned(w *world) (*signedTx, error) {
	kind, known := signatureKinds[r.KeyType]
	if !known {
		return nil, fmt.Errorf("unknown keyType %q: expected secp256k1, p256 or webAuthn", r.KeyType)
	}
	if r.KeyID != nil {
		kind = tx76.Keychain
	}
	tx := &tx76.Transaction{Calls: r.calls(), NonceKey: uint256.Int(r.NonceKey), Gas: maxTransactionGas}
	if r.Gas != 0 {
		tx.Gas = min(tx.Gas, uint64(r.Gas))
	}
	if tx.Nonce = w.nonce(r.From, &tx.NonceKey); r.Nonce != nil {
		tx.Nonce = uint64(*r.Nonce)
	}
	s := &signedTx{tx: tx, sender: r.From, kind: kind, payer: r.From}
	if s.expiring() {
		tx.ValidBefore = 1 // required, but it does not affect the gas
	}
	return s, nil
}

// estimateTolerance is the fraction by which an estimate may exceed the lowest sufficient gas limit: 1/64.
const estimateTolerance = 64

// EstimateGas returns a gas limit with which a transaction succeeds on the state after a block, including Tempo's
// charges for a first nonce and a new balance. A revert is an error as in Call.
func (a *ethAPI) EstimateGas(args requestJSON, ref *rpc.BlockNumberOrHash) (hexutil.Uint64, error) {
	b, w, err := a.chain.blockAndState(ref)
	if err != nil {
		return 0, err
	}
	s, err := args.unsigned(w)
	if err == nil {
		err = checkSupported(a.chain.cfg.Fork, s)
	}
	if err != nil {
		return 0, withCode(codeInvalidParams, err)
	}
	x := &executor{world: w, fork: a.chain.cfg.Fork, chainID: a.chain.cfg.ChainID, header: b.header}
	gas, err := x.estimate(s)
	if w.err != nil {
		return 0, withCode(codeNotFound, w.err)
	}
	return hexutil.Uint64(gas), err
}

// estimate searches for the lowest gas limit with which s succeeds, up to its own limit. A contract can require more
// gas than it uses, because of refunds and because each nested call holds some back.
func (x *executor) estimate(s *signedTx) (uint64, error) {
	try := func(limit uint64) (used uint64, err error) {
		defer x.revert(x.snapshot())
		s.tx.Gas = limit
		used, _, err = x.execute(s)
		return used, err
	}
	enough := s.tx.Gas
	used, err := try(enough)
	if errors.Is(err, errOutOfGas) {
		return 0, fmt.Errorf("gas required exceeds allowance (%d)", enough)
	} else if err != nil {
		return 0, err
	}
	tooLow := used - 1
	for next := used; enough-tooLow > enough/estimateTolerance; next = min(2*tooLow, (tooLow+enough)/2) {
		if _, err := try(next); err == nil {
			enough = next
		} else {
			tooLow = next
		}
	}
	return enough, nil
}

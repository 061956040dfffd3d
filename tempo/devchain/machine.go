package devchain

import (
	"errors"
	"math/big"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// machine runs one call of a transaction on the EVM. It installs Tempo's built-in contracts as precompiles, and tracks
// the call stack so that they know their caller.
type machine struct {
	state       *contractState
	evm         *vm.EVM
	outer       frame
	precompiles map[common.Address]precompile
	stack       []callInfo // active calls, innermost last
	extraGas    uint64     // gas used in addition to the EVM's own accounting
}

// callInfo describes an active call.
type callInfo struct {
	caller    common.Address
	static    bool // it must not change state
	delegated bool // it runs with another contract's storage
}

func newMachine(f frame) *machine {
	m := &machine{outer: f, precompiles: make(map[common.Address]precompile)}
	m.state = newContractState(f.world, m)
	config := *params.MergedTestChainConfig
	config.ChainID = new(big.Int).SetUint64(f.chainID)
	block := vm.BlockContext{
		CanTransfer: func(vm.StateDB, common.Address, *uint256.Int) bool { return true }, // there is no native currency
		Transfer:    func(vm.StateDB, common.Address, common.Address, *uint256.Int, *params.Rules) {},
		GetHash:     func(uint64) common.Hash { return common.Hash{} },
		GasLimit:    f.header.GasLimit, BlockNumber: f.header.Number, Time: f.header.Time,
		Difficulty: new(big.Int), BaseFee: f.header.BaseFee, BlobBaseFee: new(big.Int), Random: new(common.Hash),
	}
	m.evm = vm.NewEVM(block, m.state, &config, vm.Config{Tracer: &tracing.Hooks{OnEnter: m.enter, OnExit: m.exit}})
	rules := config.Rules(block.BlockNumber, true, block.Time)
	contracts := vm.ActivePrecompiledContracts(rules)
	for _, address := range precompileAddresses() {
		m.precompiles[address] = precompile{m, address}
		contracts[address] = m.precompiles[address]
	}
	m.evm.SetPrecompiles(contracts)
	m.evm.SetTxContext(vm.TxContext{Origin: f.caller, GasPrice: new(uint256.Int)})
	m.state.AddAddressToAccessList(f.caller)
	for address := range contracts {
		m.state.AddAddressToAccessList(address)
	}
	return m
}

func (m *machine) enter(_ int, kind byte, from, _ common.Address, _ []byte, _ uint64, _ *big.Int) {
	op := vm.OpCode(kind)
	static := len(m.stack) > 0 && m.stack[len(m.stack)-1].static
	m.stack = append(m.stack, callInfo{caller: from, static: static || op == vm.STATICCALL, delegated: op == vm.DELEGATECALL || op == vm.CALLCODE})
}

func (m *machine) exit(int, []byte, uint64, error, bool) { m.stack = m.stack[:len(m.stack)-1] }

// run calls a contract.
func (f frame) run(contract common.Address, input []byte) ([]byte, error) {
	m, budget := newMachine(f), vm.NewGasBudget(f.gas.limit-f.gas.used, 0)
	m.state.AddAddressToAccessList(contract)
	result, left, err := m.evm.Call(f.caller, contract, input, budget, new(uint256.Int))
	return result, m.end(left.Used(budget), result, err)
}

// create deploys a contract at the address derived from the creator's protocol nonce. If the transaction itself uses
// the protocol nonce, first points to that nonce, which has already been incremented.
func (f frame) create(code []byte, first *uint64) (common.Address, error) {
	if first != nil {
		f.onRevert(func() { f.nonces[f.caller] = *first + 1 }) // the nonce remains used after a revert
		f.nonces[f.caller] = *first
	}
	if err := f.gas.charge(gasCreate); err != nil {
		return common.Address{}, err
	}
	m, budget := newMachine(f), vm.NewGasBudget(f.gas.limit-f.gas.used, 0)
	result, address, left, err := m.evm.Create(f.caller, code, budget, new(uint256.Int))
	if first != nil {
		f.nonces[f.caller] = *first + 1
	}
	m.extraGas += gasCodeByte * uint64(len(f.code(address)))
	return address, m.end(left.Used(budget), result, err)
}

// end charges the gas of a call and converts its error.
func (m *machine) end(used uint64, result []byte, err error) error {
	used -= min(m.state.refund, used/params.RefundQuotientEIP3529)
	charged := m.outer.gas.charge(used)
	if charged == nil {
		charged = m.outer.gas.charge(m.extraGas)
	}
	switch {
	case errors.Is(err, vm.ErrExecutionReverted):
		reason, unnamed := abi.UnpackRevert(result)
		if unnamed != nil {
			reason = "by the contract"
		}
		return &revertError{reason: reason, data: common.CopyBytes(result)}
	case errors.Is(err, vm.ErrOutOfGas):
		return errOutOfGas
	case err != nil:
		return &revertError{reason: err.Error()}
	}
	return charged
}

// errStaticCall reverts a static call of a built-in contract that changes state.
var errStaticCall = revertFor("StaticCallNotAllowed()")

// precompileAddresses returns the addresses of Tempo's built-in contracts.
func precompileAddresses() []common.Address {
	return append(Tokens(), tempo.NoncePrecompile, tempo.FeeManager, tempo.PolicyRegistry, tempo.ReceivePolicyGuard, tempo.SignatureVerifier)
}

// precompile exposes a built-in contract to the EVM.
type precompile struct {
	machine *machine
	address common.Address
}

// Name implements [vm.PrecompiledContract].
func (c precompile) Name() string { return c.address.Hex() }

// RequiredGas implements [vm.PrecompiledContract]. It returns 0, because the cost is known only after Run.
func (precompile) RequiredGas([]byte) uint64 { return 0 }

// Run implements [vm.PrecompiledContract].
func (c precompile) Run(input []byte) ([]byte, error) {
	m := c.machine
	by := m.stack[len(m.stack)-1]
	if by.delegated {
		return nil, vm.ErrExecutionReverted
	}
	f := m.outer
	f.caller, f.gas = by.caller, &gasMeter{limit: callGas}
	before := f.snapshot()
	result, err := f.call(c.address, input)
	m.extraGas += f.gas.used - min(f.gas.used, gasCall) // the EVM has already charged for the call itself
	if by.static && f.snapshot() != before {
		err = errStaticCall
	}
	if revert, ok := errors.AsType[*revertError](err); ok {
		return revert.data, vm.ErrExecutionReverted
	}
	return result, err
}

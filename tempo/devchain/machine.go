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

// machine runs contracts on Ethereum's virtual machine, for one call of a transaction. The chain's own contracts
// are precompiled ones to it, which know who calls them.
type machine struct {
	state       *contractState
	evm         *vm.EVM
	outer       frame
	precompiles map[common.Address]precompile
	stack       []callInfo // the calls that have not returned, the innermost last
	extraGas    uint64     // gas that was used beside the machine's
}

// callee is what is known of a call on its way.
type callInfo struct {
	caller    common.Address
	static    bool // it may change nothing
	delegated bool // it runs with somebody else's storage
}

// newMachine returns a machine for a call of a frame.
func newMachine(f frame) *machine {
	m := &machine{outer: f, precompiles: make(map[common.Address]precompile)}
	m.state = newContractState(f.world, m)
	config := *params.MergedTestChainConfig
	config.ChainID = new(big.Int).SetUint64(f.chainID)
	block := vm.BlockContext{
		CanTransfer: func(vm.StateDB, common.Address, *uint256.Int) bool { return true }, // nobody has any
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

// create makes a contract, whose address depends on the creator's protocol nonce. first is the nonce of the
// transaction if it is that one: it has been counted already.
func (f frame) create(code []byte, first *uint64) (common.Address, error) {
	if first != nil {
		f.onRevert(func() { f.nonces[f.caller] = *first + 1 }) // it stays used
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

// end charges for a call, and says how it ended.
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

// errStaticCall reverts a call of the chain's own contracts that changes something and may not.
var errStaticCall = revertFor("StaticCallNotAllowed()")

// ownContracts are those that are part of the chain.
func precompileAddresses() []common.Address {
	return append(Tokens(), tempo.NoncePrecompile, tempo.FeeManager, tempo.PolicyRegistry, tempo.ReceivePolicyGuard, tempo.SignatureVerifier)
}

// ownContract is one of the chain's own contracts, as the machine sees it.
type precompile struct {
	machine *machine
	address common.Address
}

// Name implements [vm.PrecompiledContract].
func (c precompile) Name() string { return c.address.Hex() }

// RequiredGas implements [vm.PrecompiledContract]. What it needs is known once it has run.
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
	m.extraGas += f.gas.used - min(f.gas.used, gasCall) // the machine has charged for the call itself
	if by.static && f.snapshot() != before {
		err = errStaticCall
	}
	if revert, ok := errors.AsType[*revertError](err); ok {
		return revert.data, vm.ErrExecutionReverted
	}
	return result, err
}

package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/stateless"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/types/bal"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"
)

// contractState adapts a world to the EVM's state interface, and holds the state that lasts for only one call. It has
// no native balances and does not support self-destruct.
type contractState struct {
	*world
	machine   *machine
	snapshots []snapshot
	refund    uint64
	transient map[location]common.Hash
	warm      map[location]bool // warm slots; accounts holds the warm accounts
	accounts  map[common.Address]bool
	before    map[int32]common.Hash // values of cells at the start of the call
	created   map[common.Address]bool
}

var _ vm.StateDB = (*contractState)(nil)

func newContractState(w *world, m *machine) *contractState {
	return &contractState{
		world: w, machine: m, transient: make(map[location]common.Hash), warm: make(map[location]bool),
		accounts: make(map[common.Address]bool), before: make(map[int32]common.Hash), created: make(map[common.Address]bool),
	}
}

func (s *contractState) isPrecompile(a common.Address) bool {
	_, own := s.machine.precompiles[a]
	return own
}

// Snapshot and RevertToSnapshot implement [vm.StateDB].
func (s *contractState) Snapshot() int {
	s.snapshots = append(s.snapshots, s.snapshot())
	return len(s.snapshots) - 1
}

func (s *contractState) RevertToSnapshot(id int) {
	s.revert(s.snapshots[id])
	s.snapshots = s.snapshots[:id]
}

// Storage methods.

func (s *contractState) GetState(a common.Address, slot common.Hash) common.Hash {
	return s.cells[s.cell(location{a, slot})].value
}

func (s *contractState) GetStateAndCommittedState(a common.Address, slot common.Hash) (now, before common.Hash) {
	i := s.cell(location{a, slot})
	now = s.cells[i].value
	if was, changed := s.before[i]; changed {
		return now, was
	}
	return now, now
}

func (s *contractState) SetState(a common.Address, slot, value common.Hash) common.Hash {
	i := s.cell(location{a, slot})
	was := s.cells[i].value
	if _, changed := s.before[i]; !changed {
		s.before[i] = was
	}
	if was == value {
		return was
	}
	if was == (common.Hash{}) && s.before[i] == was {
		s.machine.extraGas += gasNewSlot
	}
	s.set(i, value)
	return was
}

func (s *contractState) GetTransientState(a common.Address, slot common.Hash) common.Hash {
	return s.transient[location{a, slot}]
}

func (s *contractState) SetTransientState(a common.Address, slot, value common.Hash) {
	at := location{a, slot}
	was := s.transient[at]
	s.transient[at] = value
	s.onRevert(func() { s.transient[at] = was })
}

// Account methods. An account has only a nonce and code.

func (s *contractState) GetNonce(a common.Address) uint64 { return s.protocolNonce(a) }

func (s *contractState) SetNonce(a common.Address, nonce uint64, _ tracing.NonceChangeReason) {
	was, used := s.nonces[a]
	s.nonces[a] = nonce
	s.onRevert(func() {
		if s.nonces[a] = was; !used {
			delete(s.nonces, a)
		}
	})
}

func (s *contractState) GetCode(a common.Address) []byte {
	if s.isPrecompile(a) {
		return precompileCode
	}
	return s.code(a)
}

func (s *contractState) GetCodeSize(a common.Address) int { return len(s.GetCode(a)) }

func (s *contractState) GetCodeHash(a common.Address) common.Hash {
	if !s.Exist(a) {
		return common.Hash{}
	}
	return crypto.Keccak256Hash(s.GetCode(a))
}

func (s *contractState) SetCode(a common.Address, code []byte, _ tracing.CodeChangeReason) []byte {
	if len(s.machine.stack) > 1 { // created by a contract; frame.create charges for a transaction's own creation
		s.machine.extraGas += gasCreate + gasCodeByte*uint64(len(code))
	}
	was, deployed := s.codes[a]
	s.codes[a] = code
	s.onRevert(func() {
		if s.codes[a] = was; !deployed {
			delete(s.codes, a)
		}
	})
	return was
}

func (s *contractState) Exist(a common.Address) bool { return !s.Empty(a) }

func (s *contractState) Empty(a common.Address) bool {
	return s.protocolNonce(a) == 0 && len(s.GetCode(a)) == 0
}

func (s *contractState) CreateContract(a common.Address) {
	s.created[a] = true
	s.onRevert(func() { delete(s.created, a) })
}

func (s *contractState) IsNewContract(a common.Address) bool { return s.created[a] }

// Access list methods. Warm accounts and slots cost less gas.

func (s *contractState) AddressInAccessList(a common.Address) bool { return s.accounts[a] }

func (s *contractState) SlotInAccessList(a common.Address, slot common.Hash) (address, both bool) {
	return s.accounts[a], s.warm[location{a, slot}]
}

func (s *contractState) AddAddressToAccessList(a common.Address) {
	if !s.accounts[a] {
		s.accounts[a] = true
		s.onRevert(func() { delete(s.accounts, a) })
	}
}

func (s *contractState) AddSlotToAccessList(a common.Address, slot common.Hash) {
	s.AddAddressToAccessList(a)
	if at := (location{a, slot}); !s.warm[at] {
		s.warm[at] = true
		s.onRevert(func() { delete(s.warm, at) })
	}
}

func (s *contractState) AddRefund(gas uint64) { s.setRefund(s.refund + gas) }
func (s *contractState) SubRefund(gas uint64) { s.setRefund(s.refund - gas) }
func (s *contractState) GetRefund() uint64    { return s.refund }

func (s *contractState) setRefund(gas uint64) {
	was := s.refund
	s.refund = gas
	s.onRevert(func() { s.refund = was })
}

func (s *contractState) AddLog(l *types.Log) { s.log(l) }

// The remaining methods of [vm.StateDB] concern features that this chain does not have.

func (*contractState) CreateAccount(common.Address) {}
func (*contractState) SubBalance(common.Address, *uint256.Int, tracing.BalanceChangeReason) (none uint256.Int) {
	return none
}
func (*contractState) AddBalance(common.Address, *uint256.Int, tracing.BalanceChangeReason) (none uint256.Int) {
	return none
}
func (*contractState) GetBalance(common.Address) *uint256.Int { return new(uint256.Int) }
func (*contractState) SelfDestruct(common.Address)            {}
func (*contractState) HasSelfDestructed(common.Address) bool  { return false }
func (*contractState) Touch(common.Address)                   {}
func (*contractState) Prepare(params.Rules, common.Address, common.Address, *common.Address, []common.Address, types.AccessList) {
}
func (*contractState) AddPreimage(common.Hash, []byte)                        {}
func (*contractState) Witness() *stateless.Witness                            { return nil }
func (*contractState) AccessEvents() *state.AccessEvents                      { return nil }
func (*contractState) Finalise(params.Rules) *bal.ConstructionBlockAccessList { return nil }
func (*contractState) SetTxContext(common.Hash, int, uint32)                  {}

package devchain

import (
	"encoding/binary"
	"errors"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// world is the world state after a block, plus uncommitted changes. It uses Tempo's storage layout, so raw slots have
// the same meaning as on a node. It caches every slot that it reads. It is not safe for concurrent use.
type world struct {
	root   common.Hash // state root of the block
	reader state.Reader
	err    error // errors of reader

	cells     []cell
	index     map[location]int32 // indexes into cells
	entries   map[entry]int32    // indexes into cells; avoids rehashing the slots of mappings
	dirty     []int32            // indexes of the cells that were written
	undo      []cellWrite        // cell writes of the current transaction
	undoFuncs []func()           // undo functions for its other changes

	deferred *deferredChecks // nil if signatures are verified immediately

	precompiles []common.Address // receive their code at the next commit

	nonces map[common.Address]uint64 // changed protocol nonces
	codes  map[common.Address][]byte // code of created contracts
	logs   []*types.Log              // logs of the current transaction
}

// location identifies a storage slot.
type location struct {
	contract common.Address
	slot     common.Hash
}

// cell is a cached storage slot.
type cell struct {
	location
	value  common.Hash
	origin common.Hash // the value before the uncommitted changes
	dirty  bool
}

// cellWrite records the previous value of a cell.
type cellWrite struct {
	cell  int32
	value common.Hash
}

// entry identifies an entry of a mapping by account or, for the nonce precompile, by account and key.
type entry struct {
	contract common.Address
	mapping  uint64
	account  common.Address
	key      common.Hash
}

func newWorld(root common.Hash, reader state.Reader) *world {
	return &world{
		root: root, reader: reader, index: make(map[location]int32), entries: make(map[entry]int32),
		nonces: make(map[common.Address]uint64), codes: make(map[common.Address][]byte),
	}
}

// Storage slots of the precompiles.
const (
	slotNonces      = 0 // nonce precompile: account → key → uint64
	slotUserTokens  = 1 // fee manager: account → preferred fee token
	slotTotalSupply = 8 // token: uint256
	slotBalances    = 9 // token: account → uint256
)

// wordOf returns x as a storage slot or value.
func wordOf(x uint64) (h common.Hash) {
	binary.BigEndian.PutUint64(h[24:], x)
	return h
}

// slot returns the storage slot of the entry.
func (e *entry) slot() common.Hash {
	slot := entryOf(wordOf(e.mapping), common.BytesToHash(e.account[:]))
	if e.contract == tempo.NoncePrecompile {
		slot = entryOf(slot, e.key)
	}
	return slot
}

// entryOf returns the slot of a mapping's entry.
func entryOf(mapping, key common.Hash) common.Hash {
	return crypto.Keccak256Hash(key[:], mapping[:])
}

// cell returns the index of a storage slot in cells, loading it if necessary.
func (w *world) cell(at location) int32 {
	i, known := w.index[at]
	if !known {
		value, err := w.reader.Storage(at.contract, at.slot)
		w.err = errors.Join(w.err, err)
		i = int32(len(w.cells))
		w.cells = append(w.cells, cell{location: at, value: value, origin: value})
		w.index[at] = i
	}
	return i
}

// entry returns the index of a mapping's entry in cells.
func (w *world) entry(e entry) int32 {
	i, known := w.entries[e]
	if !known {
		i = w.cell(location{e.contract, e.slot()})
		w.entries[e] = i
	}
	return i
}

// set writes a cell and records how to undo the write.
func (w *world) set(i int32, value common.Hash) {
	c := &w.cells[i]
	w.undo = append(w.undo, cellWrite{i, c.value})
	c.value = value
	if !c.dirty {
		c.dirty = true
		w.dirty = append(w.dirty, i)
	}
}

// snapshot is a point within a transaction to which the state can be reverted.
type snapshot struct{ undo, other, logs int }

func (w *world) snapshot() snapshot { return snapshot{len(w.undo), len(w.undoFuncs), len(w.logs)} }

// onRevert registers a function that undoes a change outside the cells.
func (w *world) onRevert(f func()) { w.undoFuncs = append(w.undoFuncs, f) }

// revert undoes the writes and logs since a snapshot.
func (w *world) revert(to snapshot) {
	for i := len(w.undo) - 1; i >= to.undo; i-- {
		w.cells[w.undo[i].cell].value = w.undo[i].value
	}
	for i := len(w.undoFuncs) - 1; i >= to.other; i-- {
		w.undoFuncs[i]()
	}
	w.undo, w.undoFuncs, w.logs = w.undo[:to.undo], w.undoFuncs[:to.other], w.logs[:to.logs]
}

// finish ends a transaction, keeps its changes and returns its logs.
func (w *world) finish() []*types.Log {
	logs := w.logs
	w.undo, w.undoFuncs, w.logs = w.undo[:0], w.undoFuncs[:0], nil
	return logs
}

func (w *world) balanceCell(token, account common.Address) int32 {
	return w.entry(entry{contract: token, mapping: slotBalances, account: account})
}

func (w *world) balance(token, account common.Address) *uint256.Int {
	return w.integer(w.balanceCell(token, account))
}

func (w *world) setBalance(token, account common.Address, amount *uint256.Int) {
	w.set(w.balanceCell(token, account), amount.Bytes32())
}

func (w *world) supply(token common.Address) *uint256.Int {
	return w.integer(w.cell(location{token, wordOf(slotTotalSupply)}))
}

func (w *world) setSupply(token common.Address, amount *uint256.Int) {
	w.set(w.cell(location{token, wordOf(slotTotalSupply)}), amount.Bytes32())
}

func (w *world) nonceCell(account common.Address, key *uint256.Int) int32 {
	return w.entry(entry{contract: tempo.NoncePrecompile, mapping: slotNonces, account: account, key: key.Bytes32()})
}

// nonce returns the next nonce of a key; key 0 is the protocol nonce.
func (w *world) nonce(account common.Address, key *uint256.Int) uint64 {
	if key.IsZero() {
		return w.protocolNonce(account)
	}
	return w.integer(w.nonceCell(account, key)).Uint64()
}

func (w *world) protocolNonce(account common.Address) uint64 {
	if nonce, used := w.nonces[account]; used {
		return nonce
	}
	if found := w.account(account); found != nil {
		return found.Nonce
	}
	return 0
}

// account returns an account as of the block, or nil if it did not exist.
func (w *world) account(address common.Address) *types.StateAccount {
	found, err := w.reader.Account(address)
	w.err = errors.Join(w.err, err)
	return found
}

func (w *world) code(address common.Address) []byte {
	if address == factory {
		return factoryCode
	}
	if code, created := w.codes[address]; created {
		return code
	}
	found := w.account(address)
	if found == nil {
		return nil
	}
	return w.reader.Code(address, common.BytesToHash(found.CodeHash))
}

// useNonce increments the nonce of a key. It emits a log, except for the protocol nonce.
func (w *world) useNonce(account common.Address, key *uint256.Int) {
	next := w.nonce(account, key) + 1
	if key.IsZero() {
		w.nonces[account] = next
		return
	}
	w.set(w.nonceCell(account, key), wordOf(next))
	w.log(tempo.NonceIncremented{Account: account, NonceKey: *key, NewNonce: next}.Log())
}

func (w *world) userTokenCell(account common.Address) int32 {
	return w.entry(entry{contract: tempo.FeeManager, mapping: slotUserTokens, account: account})
}

// preferredFeeToken returns the token an account chose for its fees.
func (w *world) preferredFeeToken(account common.Address) (common.Address, bool) {
	word := w.cells[w.userTokenCell(account)].value
	return common.BytesToAddress(word[12:]), word != common.Hash{}
}

func (w *world) setPreferredFeeToken(account, token common.Address) {
	w.set(w.userTokenCell(account), common.BytesToHash(token[:]))
}

// move transfers amount between two balances without a log. It returns false and changes nothing if the source balance
// is too low.
func (w *world) move(token, from, to common.Address, amount *uint256.Int) bool {
	source, target := w.balanceCell(token, from), w.balanceCell(token, to)
	have := w.integer(source)
	if have.Lt(amount) {
		return false
	}
	w.set(source, have.Sub(have, amount).Bytes32())
	// Read the target after the debit, because the two accounts may be the same. The supply bounds the sum.
	have = w.integer(target)
	w.set(target, have.Add(have, amount).Bytes32())
	return true
}

func (w *world) log(l *types.Log) { w.logs = append(w.logs, l) }

func (w *world) integer(cell int32) *uint256.Int {
	return new(uint256.Int).SetBytes32(w.cells[cell].value[:])
}

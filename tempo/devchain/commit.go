package devchain

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/params"
)

// stateRules are the rules for finalizing a state: accounts without nonce, balance and code are removed.
var stateRules = params.Rules{IsEIP158: true, IsCancun: true}

// precompileCode is the code of every built-in contract.
var precompileCode = []byte{0xef}

// maxCells bounds the storage slots that are cached from one block to the next, to about 50 MB.
const maxCells = 1 << 18

// commit writes the changes and returns the root of the new state, which is retained until it is dereferenced.
func (w *world) commit(db state.Database, number uint64) (common.Hash, error) {
	changed, err := state.NewWithReader(w.root, db, cachedReader{w.reader, w})
	if err != nil {
		return common.Hash{}, err
	}
	for _, address := range w.precompiles {
		changed.SetCode(address, precompileCode, tracing.CodeChangeGenesis)
	}
	w.precompiles = nil
	for address, code := range w.codes {
		changed.SetCode(address, code, tracing.CodeChangeContractCreation)
	}
	for account, nonce := range w.nonces {
		changed.SetNonce(account, nonce, tracing.NonceChangeUnspecified)
	}
	for _, i := range w.dirty {
		changed.SetState(w.cells[i].contract, w.cells[i].slot, w.cells[i].value)
	}
	next, err := changed.Commit(stateRules, number)
	if err != nil {
		return common.Hash{}, err
	}
	return next, db.TrieDB().Reference(next, common.Hash{})
}

// cachedReader reads the state after a block, using the original values that a world has cached.
type cachedReader struct {
	state.Reader
	world *world
}

// Storage implements [state.StateReader].
func (o cachedReader) Storage(contract common.Address, slot common.Hash) (common.Hash, error) {
	if i, known := o.world.index[location{contract, slot}]; known {
		return o.world.cells[i].origin, nil
	}
	return o.Reader.Storage(contract, slot)
}

// advance rebases the world on the state that it was just committed to. It drops the cache if that has grown too large.
func (w *world) advance(db state.Database, root common.Hash) (*world, error) {
	reader, err := db.Reader(root)
	if err != nil {
		return nil, fmt.Errorf("devchain: reading the committed state: %w", err)
	}
	if len(w.cells) > maxCells {
		return newWorld(root, reader), nil
	}
	for _, i := range w.dirty {
		w.cells[i].origin, w.cells[i].dirty = w.cells[i].value, false
	}
	w.root, w.reader, w.dirty = root, reader, w.dirty[:0]
	clear(w.nonces)
	clear(w.codes)
	return w, nil
}

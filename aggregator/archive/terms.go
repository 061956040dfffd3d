package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// term is a key of the search index: a block height, or the first eight bytes of a hash. Short terms keep the index
// small but can collide, so Filter.matches checks every hit.
type term uint64

func termOf(hash common.Hash) term { return term(binary.BigEndian.Uint64(hash[:])) }

func keyTerm(t term, position uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{storekey.AggregatorTerm}, uint64(t)), position)
}

// searchKeys returns the hashes that match [Filter.Hash] for a payment, and its block height or 0.
func searchKeys(note common.Hash, e *fastpay.StageEvidence) (hashes []common.Hash, height uint64) {
	if note != (common.Hash{}) {
		hashes = append(hashes, note)
	}
	if e == nil || e.ChainTx == (common.Hash{}) {
		return hashes, 0
	}
	return append(hashes, e.ChainTx, e.Block.Hash), e.Block.Number
}

// searchKeys returns the payment's search keys without checking any signature.
func (f *candidate) searchKeys() (hashes []common.Hash, height uint64, err error) {
	if f.entry != nil {
		hashes, height = searchKeys(f.entry.record.Tx.Envelope().Note, f.entry.record.Evidence)
		return hashes, height, nil
	}
	var tx struct {
		Envelope  fastpay.Envelope
		Signature []byte
	}
	if err := rlp.DecodeBytes(f.stored.Tx, &tx); err != nil {
		return nil, 0, fmt.Errorf("store is damaged: archived payment: %w", err)
	}
	hashes, height = searchKeys(tx.Envelope.Note, f.stored.Evidence.evidence())
	return hashes, height, nil
}

// eachTerm calls do with each of the payment's keys in the search index.
func (f *candidate) eachTerm(position uint64, do func(key []byte) error) error {
	hashes, height, err := f.searchKeys()
	for _, hash := range hashes {
		err = errors.Join(err, do(keyTerm(termOf(hash), position)))
	}
	if height > 0 {
		err = errors.Join(err, do(keyTerm(term(height), position)))
	}
	return err
}

// matches applies all of the filter except its time bounds.
func (f *Filter) matches(p *candidate) (bool, error) {
	if f.Stage != "" && p.stage() != f.Stage || f.Address != nil && !p.involves(*f.Address) {
		return false, nil
	}
	if f.Hash == nil && f.Block == 0 {
		return true, nil
	}
	hashes, height, err := p.searchKeys()
	return (f.Hash == nil || slices.Contains(hashes, *f.Hash)) && (f.Block == 0 || f.Block == height), err
}

// involves reports whether an account is the payer or the payee.
func (f *candidate) involves(account common.Address) bool {
	if f.entry != nil {
		env := f.entry.record.Tx.Envelope()
		return account == env.Sender || account == env.Recipient
	}
	return account == f.stored.Payer || account == f.stored.Payee
}

// keyIn returns the key of a position in the most selective index that covers a filter. The caller holds visible.
func (a *Archive) keyIn(f *Filter, position uint64) []byte {
	switch complete := a.indexed == a.state.Positions; {
	case f.Hash != nil && complete:
		return keyTerm(termOf(*f.Hash), position)
	case f.Block > 0 && complete:
		return keyTerm(term(f.Block), position)
	case f.Address != nil:
		return keyAccount(*f.Address, position)
	}
	return keyPosition(position)
}

// loadIndexed reads the position up to which the search index is complete.
func loadIndexed(store *replica.Store) (uint64, error) {
	value, err := store.Get([]byte{storekey.AggregatorIndexed})
	if value == nil || err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("store is damaged: the archive's index position has %d bytes, expected 8", len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

func saveIndexed(w *replica.Write, position uint64) error {
	return w.Set([]byte{storekey.AggregatorIndexed}, binary.BigEndian.AppendUint64(nil, position))
}

// indexOlder indexes one batch of payments that were archived by a version without the search index. It reports whether
// more remain.
func (a *Archive) indexOlder() (more bool, err error) {
	if a.indexed == a.state.Positions {
		return false, nil
	}
	w, upTo := a.cfg.Store.NewWrite(), min(a.indexed+maxScan, a.state.Positions)
	a.visible.RLock()
	err = a.cfg.Store.Range(keyPosition(a.indexed+1), keyPosition(upTo+1), false, func(key, id []byte) (bool, error) {
		f, err := a.find(fastpay.ID(id))
		if f == nil {
			return true, err
		}
		return true, f.eachTerm(binary.BigEndian.Uint64(key[1:]), func(key []byte) error { return w.Set(key, id) })
	})
	a.visible.RUnlock()
	if err := errors.Join(err, saveIndexed(w, upTo)); err != nil {
		return false, err
	}
	if err := a.cfg.Store.Commit(w, false); err != nil { // unsynced: a crash only repeats the work
		return false, err
	}
	a.visible.Lock()
	defer a.visible.Unlock()
	a.indexed = upTo
	return upTo < a.state.Positions, nil
}

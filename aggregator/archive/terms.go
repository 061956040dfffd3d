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

// A term is what the index knows of a hash or a height that payments are searched by. Eight bytes keep the
// index small. Different things may share a term, so [Filter.matches] has the last word.
type term uint64

func termOf(hash common.Hash) term { return term(binary.BigEndian.Uint64(hash[:])) }

func keyTerm(t term, position uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{storekey.AggregatorTerm}, uint64(t)), position)
}

// mentions returns the hashes that [Filter.Hash] finds a payment by, and the height of its block, 0 if it has none.
func searchKeys(note common.Hash, e *fastpay.StageEvidence) (hashes []common.Hash, height uint64) {
	if note != (common.Hash{}) {
		hashes = append(hashes, note)
	}
	if e == nil || e.ChainTx == (common.Hash{}) {
		return hashes, 0
	}
	return append(hashes, e.ChainTx, e.Block.Hash), e.Block.Number
}

// mentions is that of the payment. No signature is checked for it.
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

// eachTerm calls do with every key that a payment at a place has in the index.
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

// matches reports whether a payment is one that the filter selects, whenever it was seen.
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

// concerns reports whether an account is the payer or the payee.
func (f *candidate) involves(account common.Address) bool {
	if f.entry != nil {
		env := f.entry.record.Tx.Envelope()
		return account == env.Sender || account == env.Recipient
	}
	return account == f.stored.Payer || account == f.stored.Payee
}

// keyIn returns the key of a place in the narrowest index that has all payments of a filter. The caller holds visible.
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

// loadIndexed reads the place up to which the index has the terms of all payments.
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

// indexOlder adds the terms of some payments that an earlier version archived, and reports whether there are more.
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
	if err := a.cfg.Store.Commit(w, false); err != nil { // what a crash loses is done again
		return false, err
	}
	a.visible.Lock()
	defer a.visible.Unlock()
	a.indexed = upTo
	return upTo < a.state.Positions, nil
}

package peer

import (
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/lru"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// outcomes stores the last transaction of each lane. A chain node that prunes receipts cannot return it after an hour,
// and validators could then not vote for the lane's next payment.
type outcomes struct {
	store *replica.Store

	// mu serializes Keep, so that an older outcome from a lookup cannot replace a newer one from the follower.
	mu     wake.Mutex
	nonces lru.BasicLRU[tx76.Lane, uint64] // of recently stored outcomes; guarded by mu
}

var _ tempo.OutcomeStore = (*outcomes)(nil)

// maxCachedNonces is the number of active lanes up to which storing an outcome requires no read.
const maxCachedNonces = fastpay.MaxSnapshot

func newOutcomes(store *replica.Store) *outcomes {
	return &outcomes{store: store, nonces: lru.NewBasicLRU[tx76.Lane, uint64](maxCachedNonces)}
}

// storedOutcome is an outcome without the fields that are in its key.
type storedOutcome struct {
	Nonce               uint64
	TxHash, BlockHash   common.Hash
	Number, Time, Index uint64
	Success             bool
	Attempted, Outflow  common.Hash
	Transfers           []storedTransfer
	Plain               uint64
	Refused             *storedRefusal `rlp:"optional,nil"` // nil for nearly all outcomes
	VaultFee            uint256.Int    `rlp:"optional"`
}

// storedRefusal holds the rarely used fields of an outcome.
type storedRefusal struct {
	Blocked  []tx76.Blocked
	OutOfGas bool
	GasUsed  uint64
}

// storedTransfer is a transfer from the lane's owner.
type storedTransfer struct {
	Token, To common.Address
	Amount    uint256.Int
	Memo      common.Hash
}

func outcomeKey(l tx76.Lane) []byte {
	key := l.NonceKey.Bytes32()
	return append(append([]byte{storekey.PeerOutcome}, l.Owner[:]...), key[:]...)
}

// Last implements [tempo.OutcomeStore].
func (s *outcomes) Last(l tx76.Lane) (*tx76.Outcome, error) {
	value, err := s.store.Get(outcomeKey(l))
	if err != nil || value == nil {
		return nil, err
	}
	var stored storedOutcome
	if err := rlp.DecodeBytes(value, &stored); err != nil {
		return nil, fmt.Errorf("store is damaged: outcome: %w", err)
	}
	o := &tx76.Outcome{
		Sender: l.Owner, NonceKey: l.NonceKey, Nonce: stored.Nonce, TxHash: stored.TxHash,
		BlockHash: stored.BlockHash, BlockNumber: stored.Number, BlockTime: stored.Time, TxIndex: stored.Index,
		Success: stored.Success, Attempted: stored.Attempted, Outflow: stored.Outflow, Plain: int(stored.Plain), VaultFee: stored.VaultFee,
	}
	for _, t := range stored.Transfers {
		o.Transfers = append(o.Transfers, tx76.MemoTransfer{Token: t.Token, From: l.Owner, To: t.To, Amount: t.Amount, Memo: t.Memo})
	}
	if r := stored.Refused; r != nil {
		o.Blocked, o.OutOfGas, o.GasUsed = r.Blocked, r.OutOfGas, r.GasUsed
	}
	return o, nil
}

// Keep implements [tempo.OutcomeStore]. It does not wait for the disk, because an outcome that a crash loses is looked
// up on the chain again.
func (s *outcomes) Keep(all []tx76.Outcome) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.store.NewWrite()
	latest := make(map[tx76.Lane]*tx76.Outcome)
	for i := range all {
		o := &all[i]
		lane := o.Slot().Lane
		if other := latest[lane]; other == nil || other.Nonce <= o.Nonce {
			latest[lane] = o
		}
	}
	for lane, o := range latest {
		switch last, err := s.lastNonce(lane); {
		case err != nil:
			return err
		case o.Nonce < last:
			delete(latest, lane) // an older outcome that was looked up
			continue
		}
		stored := storedOutcome{
			Nonce: o.Nonce, TxHash: o.TxHash, BlockHash: o.BlockHash, Number: o.BlockNumber, Time: o.BlockTime, Index: o.TxIndex,
			Success: o.Success, Attempted: o.Attempted, Outflow: o.Outflow, Plain: uint64(o.Plain), VaultFee: o.VaultFee,
		}
		for _, t := range o.Transfers {
			stored.Transfers = append(stored.Transfers, storedTransfer{t.Token, t.To, t.Amount, t.Memo})
		}
		if len(o.Blocked) > 0 || o.OutOfGas || o.GasUsed > 0 {
			stored.Refused = &storedRefusal{o.Blocked, o.OutOfGas, o.GasUsed}
		}
		value, err := rlp.EncodeToBytes(&stored)
		if err != nil {
			return err
		}
		if err := w.Set(outcomeKey(lane), value); err != nil {
			return err
		}
	}
	if err := s.store.Commit(w, false); err != nil {
		return err
	}
	for lane, o := range latest {
		s.nonces.Add(lane, o.Nonce)
	}
	return nil
}

// lastNonce returns the nonce of a lane's stored outcome, or 0 if there is none. The caller holds mu.
func (s *outcomes) lastNonce(lane tx76.Lane) (uint64, error) {
	if nonce, cached := s.nonces.Peek(lane); cached {
		return nonce, nil
	}
	last, err := s.Last(lane)
	if last == nil {
		return 0, err
	}
	return last.Nonce, nil
}

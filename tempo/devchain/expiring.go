package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// Transactions with nonce key 2^256-1 have no nonce (TIP-1009): the chain remembers them until they expire.

// Storage of the nonce precompile beside the nonces.
const (
	slotExpiring     = 1 // hash → expiry
	slotExpiringRing = 2 // place → hash
	slotExpiringNext = 3 // place
)

// expiringRing is how many of them the chain remembers.
const expiringRing = 300_000

// expiringLife is how many seconds they may live at most.
func maxExpiringLifetime(f Fork) uint64 {
	if f.since(T12) {
		return 300 // since T11
	}
	return 30
}

var expiringKey = new(uint256.Int).SetAllOne()

// expiring reports whether the transaction has no nonce.
func (s *signedTx) expiring() bool { return s.tx.NonceKey == *expiringKey }

// identity is the hash by which the chain remembers such a transaction, whoever pays for it.
func (s *signedTx) identity() common.Hash {
	hash := s.tx.SignHash()
	return crypto.Keccak256Hash(hash[:], s.sender[:])
}

func (w *world) expiry(hash common.Hash) int32 {
	return w.cell(location{tempo.NoncePrecompile, entryOf(wordOf(slotExpiring), hash)})
}

// repeats reports whether a transaction without a nonce was executed and has not expired.
func (x *executor) isReplay(s *signedTx) bool {
	return x.integer(x.expiry(s.identity())).GtUint64(x.header.Time)
}

// use counts a transaction that is in the block.
func (x *executor) consumeNonce(s *signedTx) {
	if !s.expiring() {
		x.useNonce(s.sender, &s.tx.NonceKey)
		return
	}
	hash, next := s.identity(), x.cell(location{tempo.NoncePrecompile, wordOf(slotExpiringNext)})
	index := x.cells[next].value
	ring := x.cell(location{tempo.NoncePrecompile, entryOf(wordOf(slotExpiringRing), index)})
	if last := x.cells[ring].value; last != (common.Hash{}) {
		x.set(x.expiry(last), common.Hash{})
	}
	x.set(ring, hash)
	x.set(x.expiry(hash), wordOf(s.tx.ValidBefore))
	x.set(next, wordOf((x.integer(next).Uint64()+1)%expiringRing))
}

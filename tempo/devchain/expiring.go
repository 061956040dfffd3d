package devchain

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
)

// Transactions with nonce key 2^256-1 use an expiring nonce (TIP-1009): instead of counting them, the chain stores
// their hashes until they expire.

// Storage slots of the nonce precompile for expiring nonces.
const (
	slotExpiring     = 1 // hash → expiry
	slotExpiringRing = 2 // ring index → hash
	slotExpiringNext = 3 // next ring index
)

// expiringRing is the capacity of the ring buffer of hashes.
const expiringRing = 300_000

// maxExpiringLifetime returns the longest validity of such a transaction, in seconds.
func maxExpiringLifetime(f Fork) uint64 {
	if f.since(T12) {
		return 300 // since T11
	}
	return 30
}

var expiringKey = new(uint256.Int).SetAllOne()

// expiring reports whether the transaction uses an expiring nonce.
func (s *signedTx) expiring() bool { return s.tx.NonceKey == *expiringKey }

// identity returns the hash that the chain stores for such a transaction. It does not depend on the fee payer.
func (s *signedTx) identity() common.Hash {
	hash := s.tx.SignHash()
	return crypto.Keccak256Hash(hash[:], s.sender[:])
}

func (w *world) expiry(hash common.Hash) int32 {
	return w.cell(location{tempo.NoncePrecompile, entryOf(wordOf(slotExpiring), hash)})
}

// isReplay reports whether a transaction with an expiring nonce has already been executed and has not expired.
func (x *executor) isReplay(s *signedTx) bool {
	return x.integer(x.expiry(s.identity())).GtUint64(x.header.Time)
}

// consumeNonce marks the nonce of an included transaction as used.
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

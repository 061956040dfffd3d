package fastpay

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Lane is an account's only sequence of payments in a token (section 1). A second lane per account would let honest
// validators certify more than the balance (section 9a).
type Lane struct {
	ChainID uint64
	Asset   common.Address
	Sender  common.Address
}

// laneIDs caches the ids of recent lanes, because a peer requires a payment's lane id about six times until it is final. A
// collision replaces the entry.
var laneIDs [1 << 14]atomic.Pointer[cachedLaneID]

type cachedLaneID struct {
	lane Lane
	id   common.Hash
}

// ID returns H("allegro/v1/lane", rlp([chain_id, asset, sender])).
func (l Lane) ID() common.Hash {
	entry := &laneIDs[int(binary.BigEndian.Uint16(l.Sender[18:])^binary.BigEndian.Uint16(l.Asset[18:]))%len(laneIDs)]
	cached := entry.Load()
	if cached == nil || cached.lane != l {
		cached = &cachedLaneID{l, l.hash()}
		entry.Store(cached)
	}
	return cached.id
}

func (l Lane) hash() common.Hash {
	var buf [64]byte
	b := rlp.AppendUint64(buf[:0], l.ChainID)
	b = appendString(appendString(b, l.Asset[:]), l.Sender[:])
	var list [64]byte
	return H(tagLane, append(appendList(list[:0], len(b)), b...))
}

// Genesis returns the predecessor of a lane's first payment.
func (l Lane) Genesis() common.Hash {
	id := l.ID()
	return H(tagGenesis, id[:])
}

// Foreign returns the position of slot k if a transaction outside the protocol used it.
func (l Lane) Foreign(k uint64, chainTx common.Hash) common.Hash {
	return H(tagForeign, encode([]any{l.ID(), k, chainTx}))
}

// Restart returns the predecessor that opens generation r at slot k (section 4.5).
func (l Lane) Restart(k, r uint64) common.Hash {
	return H(tagRestart, encode([]any{l.ID(), k, r}))
}

// NonceKey returns the 2D nonce key of the lane's chain transactions under committee c.
func (l Lane) NonceKey(c *Committee) uint256.Int { return c.scheme.nonceKey(c, l) }

// nonceKey returns a nonce key that starts with prefix and continues with a hash of the lane's chain and asset.
func (l Lane) nonceKey(prefix []byte) uint256.Int {
	var buf, list [40]byte
	b := appendString(rlp.AppendUint64(buf[:0], l.ChainID), l.Asset[:])
	hash := H(tagNonceKey, append(appendList(list[:0], len(b)), b...))
	var key [32]byte
	copy(key[copy(key[:], prefix):], hash[:])
	return *new(uint256.Int).SetBytes32(key[:])
}

// subBlockKey returns the nonce key of a sub-block lane with the given home validator.
func (l Lane) subBlockKey(home Member) uint256.Int {
	prefix := [16]byte{0x5b}
	copy(prefix[1:], home.NodeKey[:])
	return l.nonceKey(prefix[:])
}

// Home returns the signer index of the validator that submits the lane's payments at the given attempt: (lane_id +
// attempt) mod n (section 4.7).
func (l Lane) Home(c *Committee, attempt uint64) int { return homeOf(l.ID(), c, attempt) }

// Home returns the signer index of the home validator of the payment's lane.
func (t *Tx) Home(c *Committee) int { return homeOf(t.lane, c, 0) }

func homeOf(id common.Hash, c *Committee, attempt uint64) int {
	n := uint64(c.Len())
	var rest uint64
	for i := 0; i < len(id); i += 4 {
		rest = (rest<<32 | uint64(binary.BigEndian.Uint32(id[i:]))) % n
	}
	return int((rest + attempt%n) % n)
}

// PositionOf returns the position of an executed slot (section 4.1). That is the memo if the receipt has exactly one
// TransferWithMemo of the asset from the sender, and the foreign position otherwise.
func (l Lane) PositionOf(o *tx76.Outcome) common.Hash {
	if t := l.memoTransfer(o); t != nil {
		return t.Memo
	}
	return l.Foreign(o.Nonce, o.TxHash)
}

// memoTransfer returns the receipt's TransferWithMemo of the asset from the
// sender if there is exactly one.
func (l Lane) memoTransfer(o *tx76.Outcome) *tx76.MemoTransfer {
	var found *tx76.MemoTransfer
	for i := range o.Transfers {
		t := &o.Transfers[i]
		if t.Token != l.Asset || t.From != l.Sender {
			continue
		}
		if found != nil {
			return nil
		}
		found = t
	}
	return found
}

// Account is a lane's state at one block. Tip is position(Nonce-1), the predecessor of the next payment. At nonce 0 it
// is the lane's genesis.
type Account struct {
	Balance uint256.Int // token units
	Nonce   uint64      // next slot
	Tip     common.Hash
	Exiting bool // the owner has asked to exit the vault, so no further payment is promised
}

// NewAccount builds a lane's state from its balance, its 2D nonce, and the outcome of the transaction that used nonce-1
// (nil at nonce 0).
func NewAccount(l Lane, balance uint256.Int, nonce uint64, last *tx76.Outcome) (Account, error) {
	a := Account{Balance: balance, Nonce: nonce}
	switch {
	case nonce == 0:
		a.Tip = l.Genesis()
	case last == nil || last.Nonce != nonce-1 || last.Sender != l.Sender:
		return Account{}, fmt.Errorf("lane %s: the outcome of slot %d is missing: the chain node must keep its receipts", short(l.ID()), nonce-1)
	default:
		a.Tip = l.PositionOf(last)
	}
	return a, nil
}

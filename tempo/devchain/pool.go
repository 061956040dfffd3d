package devchain

import (
	"cmp"
	"container/heap"
	"errors"
	"iter"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// pool holds pending transactions in order of arrival. The chain's mu guards it.
type pool struct {
	queue []*signedTx
	known map[common.Hash]*signedTx
	slots map[slot]*signedTx // only transactions added by offer
}

// slot identifies a nonce, which only one transaction can use.
type slot struct {
	sender common.Address
	key    uint256.Int
	nonce  uint64
	hash   common.Hash // set only for an expiring nonce
}

func slotOf(s *signedTx) slot {
	at := slot{sender: s.sender, key: s.tx.NonceKey, nonce: s.tx.Nonce}
	if s.expiring() {
		at.hash = s.hash
	}
	return at
}

func (p *pool) add(s *signedTx) {
	if p.known == nil {
		p.known = make(map[common.Hash]*signedTx)
	}
	p.queue = append(p.queue, s)
	p.known[s.hash] = s
}

// remove deletes transactions and preserves the order of the rest.
func (p *pool) remove(gone map[common.Hash]bool) {
	kept := p.queue[:0]
	for _, s := range p.queue {
		if gone[s.hash] {
			delete(p.known, s.hash)
			if p.slots[slotOf(s)] == s {
				delete(p.slots, slotOf(s))
			}
			continue
		}
		kept = append(kept, s)
	}
	clear(p.queue[len(kept):])
	p.queue = kept
}

// The errors with which a Tempo node rejects transactions from its pool.
var (
	errReplacement = errors.New("replacement transaction underpriced")
	errPoolFull    = errors.New("txpool is full")
)

// priceBump is the percentage by which a replacement must outbid the pending transaction in its slot.
const priceBump = 10

// offer adds a transaction by the rules of a real node. It replaces the transaction in the same slot only if it outbids
// it. If the pool is full, the lowest-priced transaction is evicted, and the newest among equals. An error means that s
// is not in the pool.
func (p *pool) offer(s *signedTx, limit int, baseFee uint64) error {
	if other := p.slots[slotOf(s)]; other != nil {
		if !bumped(&s.tx.MaxFeePerGas, &other.tx.MaxFeePerGas) || !bumped(&s.tx.MaxPriorityFeePerGas, &other.tx.MaxPriorityFeePerGas) {
			return errReplacement
		}
		p.remove(map[common.Hash]bool{other.hash: true})
	}
	if p.slots == nil {
		p.slots = make(map[slot]*signedTx)
	}
	p.add(s)
	p.slots[slotOf(s)] = s
	if len(p.queue) <= limit {
		return nil
	}
	least, lowest := p.queue[0], priceOf(p.queue[0].tx, baseFee)
	for _, other := range p.queue[1:] {
		if price := priceOf(other.tx, baseFee); !price.Gt(&lowest) {
			least, lowest = other, price
		}
	}
	logger.Debugw("evicted the lowest-priced transaction from the full pool", "hash", least.hash, "sender", least.sender, "nonce", least.tx.Nonce)
	p.remove(map[common.Hash]bool{least.hash: true})
	if least == s {
		return errPoolFull
	}
	return nil
}

// bumped reports whether price exceeds other by at least priceBump percent.
func bumped(price, other *uint256.Int) bool {
	least := new(uint256.Int).Mul(other, uint256.NewInt(100+priceBump)) // prices have 128 bits, so this cannot overflow
	return !new(uint256.Int).Mul(price, uint256.NewInt(100)).Lt(least)
}

// byPriority iterates over pending transactions in the order in which a node includes them. Among those with the next
// nonce of their key, the highest tip comes first, and then the earliest arrival. The caller must execute each
// transaction before it takes the next. Transactions with a used nonce, and expired ones behind a nonce gap, are added
// to done.
func (x *executor) byPriority(waiting []*signedTx, done map[common.Hash]bool) iter.Seq[*signedTx] {
	return func(yield func(*signedTx) bool) {
		left := make(map[slot]candidate, len(waiting))
		for i, s := range waiting {
			left[slotOf(s)] = candidate{s, new(priceOf(s.tx, x.header.BaseFee.Uint64())), i}
		}
		var next candidates
		for at, c := range left {
			switch nonce := x.nonce(at.sender, &at.key); {
			case at.nonce < nonce:
				x.recordVerdict(done, c.signedTx, drop, errNonceOrder)
			case at.nonce == nonce:
				next = append(next, c)
			case c.tx.ValidBefore != 0 && c.tx.ValidBefore <= x.header.Time:
				x.recordVerdict(done, c.signedTx, drop, errExpired)
				delete(left, at)
			}
		}
		heap.Init(&next)
		for len(next) > 0 {
			c := heap.Pop(&next).(candidate)
			if !yield(c.signedTx) {
				return
			}
			at := slotOf(c.signedTx)
			at.nonce++
			if above, waits := left[at]; waits && x.nonce(at.sender, &at.key) == at.nonce {
				heap.Push(&next, above)
			}
		}
	}
}

// candidate is a transaction that may be included next.
type candidate struct {
	*signedTx
	price   *uint256.Int
	arrival int
}

// candidates is a heap with the highest priority first.
type candidates []candidate

// Len implements [heap.Interface].
func (c candidates) Len() int { return len(c) }

// Less implements [heap.Interface].
func (c candidates) Less(i, j int) bool {
	return cmp.Or(c[j].price.Cmp(c[i].price), cmp.Compare(c[i].arrival, c[j].arrival)) < 0
}

// Swap implements [heap.Interface].
func (c candidates) Swap(i, j int) { c[i], c[j] = c[j], c[i] }

// Push implements [heap.Interface].
func (c *candidates) Push(x any) { *c = append(*c, x.(candidate)) }

// Pop implements [heap.Interface].
func (c *candidates) Pop() any {
	last := len(*c) - 1
	x := (*c)[last]
	*c = (*c)[:last]
	return x
}

package devchain

import (
	"cmp"
	"container/heap"
	"errors"
	"iter"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// pool holds transactions that wait for a block, in order of arrival. The chain's
// lock guards it.
type pool struct {
	queue []*signedTx
	known map[common.Hash]*signedTx
	slots map[slot]*signedTx // those that came by offer
}

// slot is what one transaction alone can use.
type slot struct {
	sender common.Address
	key    uint256.Int
	nonce  uint64
	hash   common.Hash // of a transaction without a nonce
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

// remove takes transactions out and keeps the order of the rest.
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

// What a node of Tempo answers to transactions that it does not keep.
var (
	errReplacement = errors.New("replacement transaction underpriced")
	errPoolFull    = errors.New("txpool is full")
)

// priceBump is by how many percent a transaction must offer more than the one whose slot it takes.
const priceBump = 10

// offer adds a transaction as a node does: in place of another one of its slot only if it offers more, and
// at the cost of what offers the least, the newest first, if the pool is full. The error says that it is
// not there.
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
	least := p.queue[0]
	for _, other := range p.queue[1:] {
		if !priceOf(other.tx, baseFee).Gt(priceOf(least.tx, baseFee)) {
			least = other
		}
	}
	logger.Debugw("evicted the lowest-priced transaction from the full pool", "hash", least.hash, "sender", least.sender, "nonce", least.tx.Nonce)
	p.remove(map[common.Hash]bool{least.hash: true})
	if least == s {
		return errPoolFull
	}
	return nil
}

// bumped reports whether a price is enough above another one to take its place.
func bumped(price, other *uint256.Int) bool {
	least := new(uint256.Int).Mul(other, uint256.NewInt(100+priceBump)) // prices have 128 bits
	return !new(uint256.Int).Mul(price, uint256.NewInt(100)).Lt(least)
}

// best returns waiting transactions in the order in which a node puts them into a block: of those that are
// next for their nonce keys the one with the highest tip, and of these the one that came first. Each is
// executed before the next one is asked for. Those whose nonce or time has passed are settled.
func (x *executor) byPriority(waiting []*signedTx, done map[common.Hash]bool) iter.Seq[*signedTx] {
	return func(yield func(*signedTx) bool) {
		left := make(map[slot]candidate, len(waiting))
		for i, s := range waiting {
			left[slotOf(s)] = candidate{s, priceOf(s.tx, x.header.BaseFee.Uint64()), i}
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

// candidate is a transaction that may be the next one of a block.
type candidate struct {
	*signedTx
	price   *uint256.Int
	arrival int
}

// candidates is a heap of them, the best one first.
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

package fastpay

import (
	"container/heap"
	"iter"
	"slices"
	"sort"

	"github.com/ethereum/go-ethereum/common"
)

// versionIndex orders records by a version of the Board. Unlike a linked list it can start at any version, so the cost of a
// page does not depend on its position.
type versionIndex struct {
	entries []indexEntry // ascending
	len     int          // entries that have a record
}

type indexEntry struct {
	version uint64
	rec     *record // nil once it has been removed
}

// push adds a record at a version above all others.
func (x *versionIndex) push(version uint64, rec *record) {
	if len(x.entries) == cap(x.entries) {
		x.compact()
	}
	x.entries = append(x.entries, indexEntry{version, rec})
	x.len++
}

// compact drops the removed entries, and leaves room for at least half as many entries as remain. It grows the index faster
// than append, which would copy a large one five times over.
func (x *versionIndex) compact() {
	x.entries = slices.DeleteFunc(x.entries, func(e indexEntry) bool { return e.rec == nil })
	if room := cap(x.entries) - x.len; room <= x.len/2 || room > 8*(x.len+1) {
		x.entries = append(make([]indexEntry, 0, 2*x.len+1), x.entries...)
	}
}

// move moves a record from a version to one above all others.
func (x *versionIndex) move(from, to uint64, rec *record) {
	if n := len(x.entries); n > 0 && x.entries[n-1].version == from {
		x.entries[n-1].version = to
		return
	}
	x.remove(from)
	x.push(to, rec)
}

// remove removes the record at a version. Version 0 stands for a record that is not listed.
func (x *versionIndex) remove(version uint64) {
	if version == 0 {
		return
	}
	x.after(version - 1)[0].rec = nil
	if x.len--; len(x.entries) > 2*x.len {
		x.compact()
	}
}

// after returns the entries above a version, including removed ones. It searches from the end, because most callers need
// recent versions, and old entries are not in the CPU's cache.
func (x *versionIndex) after(version uint64) []indexEntry {
	n := 4
	for n < len(x.entries) && x.entries[len(x.entries)-n].version > version {
		n *= 4
	}
	tail := x.entries[max(len(x.entries)-n, 0):]
	return tail[sort.Search(len(tail), func(i int) bool { return tail[i].version > version }):]
}

// newest returns up to max payments at or below a version, the highest first.
func (x *versionIndex) newest(version uint64, max int) (ids []ID) {
	for i := len(x.entries) - len(x.after(version)) - 1; i >= 0 && len(ids) < max; i-- {
		if rec := x.entries[i].rec; rec != nil {
			ids = append(ids, rec.tx.id)
		}
	}
	return ids
}

// indexTails is a heap of non-empty parts of indexes, ordered by their first versions. It only shrinks.
type indexTails [][]indexEntry

func (t indexTails) Len() int           { return len(t) }
func (t indexTails) Less(i, j int) bool { return t[i][0].version < t[j][0].version }
func (t indexTails) Swap(i, j int)      { t[i], t[j] = t[j], t[i] }
func (t *indexTails) Push(x any)        { *t = append(*t, x.([]indexEntry)) }
func (t *indexTails) Pop() any          { *t = (*t)[:len(*t)-1]; return nil }

// merged yields the payments of several indexes above a version, each once and in ascending order, with their versions.
func (b *Board) merged(indexes map[*versionIndex]bool, after uint64) iter.Seq2[uint64, Item] {
	return func(yield func(uint64, Item) bool) {
		var tails indexTails
		for x := range indexes {
			if tail := x.after(after); len(tail) > 0 {
				tails = append(tails, tail)
			}
		}
		heap.Init(&tails)
		for last := after; len(tails) > 0; {
			e := tails[0][0]
			if e.rec != nil && e.version != last && !yield(e.version, Item{b, e.rec}) {
				return
			}
			if last, tails[0] = e.version, tails[0][1:]; len(tails[0]) == 0 {
				heap.Pop(&tails)
			} else {
				heap.Fix(&tails, 0)
			}
		}
	}
}

// ChangesOf yields the payments from and to some accounts that changed after a version, the earliest change first, with
// their versions. Without accounts it yields those of all. The caller must not change the Board meanwhile.
func (b *Board) ChangesOf(accounts []common.Address, after uint64) iter.Seq2[uint64, Item] {
	indexes := make(map[*versionIndex]bool)
	if len(accounts) == 0 {
		indexes[&b.changes] = true
	}
	b.indexAccounts()
	for _, account := range accounts {
		if a := b.accounts[account]; a != nil {
			indexes[&a.changes] = true
		}
	}
	return b.merged(indexes, after)
}

// OpenIn is like [Board.ChangesOf] for the payments of some buckets that are not final. It uses the versions at which they
// arrived.
func (b *Board) OpenIn(buckets []byte, after uint64) iter.Seq2[uint64, Item] {
	indexes := make(map[*versionIndex]bool)
	for _, bucket := range buckets {
		indexes[&b.buckets[bucket]] = true
	}
	return b.merged(indexes, after)
}

// Account returns up to max payments from or to an account, the latest change first.
func (b *Board) Account(account common.Address, max int) []ID {
	return b.AccountUpTo(account, b.version, max)
}

// AccountUpTo is like [Board.Account] for the payments that have not changed after a version.
func (b *Board) AccountUpTo(account common.Address, version uint64, max int) []ID {
	b.indexAccounts()
	if a := b.accounts[account]; a != nil {
		return a.changes.newest(version, max)
	}
	return nil
}

// Newest returns up to max payments, the latest change first.
func (b *Board) Newest(max int) []ID { return b.changes.newest(b.version, max) }

// Since returns up to max payments that changed after a version, the earliest change first, and the version up to which
// the result is complete.
func (b *Board) Since(version uint64, max int) (ids []ID, upTo uint64) {
	entries := b.changes.after(version)
	ids = slices.Grow(ids, min(len(entries), max))
	for _, e := range entries {
		if e.rec == nil {
			continue
		}
		if len(ids) == max {
			return ids, version
		}
		ids, version = append(ids, e.rec.tx.id), e.version
	}
	return ids, b.version
}

// Bucket returns the sorted ids of the payments in a bucket that are not final.
func (b *Board) Bucket(bucket byte) []ID {
	ids := b.buckets[bucket].newest(b.version, b.Len())
	slices.SortFunc(ids, ID.Cmp)
	return ids
}

// maxUnindexed bounds the changes that one call of indexAccounts processes.
const maxUnindexed = 4_096

// markChanged gives a record the newest version.
func (b *Board) markChanged(rec *record) {
	b.version++
	b.changes.move(rec.version, b.version, rec)
	rec.version = b.version
	if b.version-b.indexed >= maxUnindexed {
		b.indexAccounts()
	}
}

// indexAccounts updates the indexes of the accounts. It runs on demand, so that all votes for a payment usually cause one
// update.
func (b *Board) indexAccounts() {
	b.Changes(b.indexed, func(i Item) {
		for _, a := range i.rec.accounts() {
			a.changes.move(i.rec.indexed, i.rec.version, i.rec)
		}
		i.rec.indexed = i.rec.version
	})
	b.indexed = b.version
}

// accounts returns the payer and, if that is another account, the payee.
func (r *record) accounts() []*accountRecords {
	both := []*accountRecords{r.payer, r.payee}
	if r.payer == r.payee {
		return both[:1]
	}
	return both
}

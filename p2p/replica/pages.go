package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

const (
	// compactionSlack is how many bytes the pages may grow beyond twice their live size before they are compacted.
	compactionSlack = 64 << 20
	// dumpStep is the number of payments that compaction writes per page. It limits how long the Board is locked.
	dumpStep = 256
)

// pages stores a Board's log (see [fastpay.Board.KeepLog]), with one database value per save. Pages are written in
// order, so syncing one makes all earlier ones durable. There is always at least one page, and a gap in their numbers
// means that the store has lost data.
type pages struct {
	store *Store

	mu        sync.Mutex // held while a page is written, to keep their order; guards the fields below
	next      uint64     // number of the next page
	bytes     int64      // total size of all pages
	liveBytes int64      // total size after the last compaction
	spare     []byte
}

func pageKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{storekey.PeerPage}, number)
}

// checksum protects pages, because their signatures are not verified again on load.
var checksum = crc32.MakeTable(crc32.Castagnoli)

// write adds a page to w unless the log is empty. The caller holds mu.
func (p *pages) write(w *Write, log []byte) error {
	if len(log) == 0 {
		return nil
	}
	return p.add(w, log)
}

func (p *pages) add(w *Write, log []byte) error {
	key := pageKey(p.next)
	page := w.changes().SetDeferred(len(key), 4+len(log)) // saves a copy
	copy(page.Key, key)
	binary.BigEndian.PutUint32(page.Value, crc32.Checksum(log, checksum))
	copy(page.Value[4:], log)
	if err := page.Finish(); err != nil {
		return err
	}
	p.next++
	p.bytes += int64(len(log))
	return nil
}

// open loads the store into a Board and enables the Board's log.
func (p *pages) open(b *fastpay.Board) (*fastpay.Restored, error) {
	into := &fastpay.Restored{}
	format, err := p.store.Get([]byte{storekey.PeerFormat})
	b.KeepRemnants(&remnants{store: p.store, exist: len(format) == 1 && format[0] == remnantFormat})
	switch {
	case err != nil:
		return nil, err
	case format == nil:
		// The upgrade also initializes a new, empty store.
		if err = p.store.Each([]byte{storekey.PeerPage}, func(_, _ []byte) error {
			return fmt.Errorf("%w (it has log pages but no format number)", ErrStoreDamaged)
		}); err == nil {
			err = p.upgrade(b, into)
		}
	case len(format) == 1 && format[0] >= 2 && format[0] <= remnantFormat: // their pages are the same
		err = p.load(b, into)
	default:
		return nil, fmt.Errorf("the store has format %x, which this version does not support: use the version that wrote it, or a later one", format)
	}
	if err != nil {
		return nil, err
	}
	b.KeepLog()
	return into, p.store.Each([]byte{storekey.PeerEvidence}, func(_, value []byte) error {
		e, err := b.Rules().ParseEvidence(value)
		if err != nil {
			into.Skipped++
			return nil
		}
		_ = b.AddEvidence(e) // already known if the Board holds both payments
		return nil
	})
}

func (p *pages) load(b *fastpay.Board, into *fastpay.Restored) error {
	err := p.store.Each([]byte{storekey.PeerPage}, func(key, value []byte) error {
		if len(key) != 9 || len(value) < 4 || crc32.Checksum(value[4:], checksum) != binary.BigEndian.Uint32(value) {
			return fmt.Errorf("%w (a log page does not match its checksum)", ErrStoreDamaged)
		}
		number := binary.BigEndian.Uint64(key[1:])
		if p.bytes > 0 && number != p.next {
			return fmt.Errorf("%w (found log page %d, expected page %d)", ErrStoreDamaged, number, p.next)
		}
		if err := b.Restore(value[4:], into); err != nil {
			return fmt.Errorf("%w (%w)", ErrStoreDamaged, err)
		}
		p.next = number + 1
		p.bytes += int64(len(value))
		return nil
	})
	p.liveBytes = p.bytes / 2 // assume that half is obsolete, so that a restart does not postpone compaction
	return err
}

// save writes the evidence and promises that were added since the last page. With sync it waits until they are on disk.
// more, if not nil, is committed atomically with them.
// It reports whether the history still lacks the evidence of evicted payments.
func (r *Replica) save(more *Write, sync bool) (incomplete bool, err error) {
	p := r.pages
	if p == nil {
		return false, nil
	}
	if more == nil {
		more = p.store.NewWrite()
	}
	p.mu.Lock()
	if r.cfg.VoteKey == nil {
		err = r.cursors.save(more) // before TakeLog, so that the page has all payments that the cursors cover
	}
	r.mu.Lock()
	log, drafts := r.board.TakeLog(p.spare[:0]), r.drafts
	var left []eviction
	if r.history != nil {
		var perr error
		left, perr = r.history.save(r, more)
		incomplete, err = r.history.incomplete(), errors.Join(err, perr)
	}
	r.mu.Unlock()
	if len(left) > 0 {
		err = errors.Join(err, r.history.saveEvicted(more, left))
	}
	if err == nil { // after an error nothing is written, and the page number stays free
		err = p.write(more, log)
	}
	p.spare = log
	if more.Empty() && !sync {
		p.mu.Unlock()
		return incomplete, err
	}
	if err == nil {
		err = p.store.apply(more, sync)
	}
	p.mu.Unlock()
	if err == nil {
		err = p.store.await(more, sync)
	}
	if err != nil {
		r.fail(err)
	} else if sync {
		r.publish(drafts)
	}
	return incomplete, err
}

// saveAll saves until the history is complete, without waiting for the disk.
func (r *Replica) saveAll() error {
	for {
		if incomplete, err := r.save(nil, false); err != nil || !incomplete {
			return err
		}
	}
}

// compact rewrites the Board's contents to new pages if most of the old pages are obsolete.
func (r *Replica) compact() error {
	p := r.pages
	p.mu.Lock()
	wasteful := p.bytes > 2*p.liveBytes+compactionSlack
	first, old := p.next, p.bytes
	p.mu.Unlock()
	if !wasteful {
		return nil
	}
	var dump *fastpay.Dump
	r.Read(func(b *fastpay.Board) { dump = b.NewDump() })
	for more, last := true, false; more; {
		w := p.store.NewWrite()
		p.mu.Lock()
		r.mu.Lock()
		log := r.board.TakeLog(p.spare[:0])
		log, more = dump.Next(log, dumpStep)
		r.mu.Unlock()
		err := p.write(w, log)
		p.spare = log
		last = !more
		if err == nil {
			err = p.store.apply(w, last)
		}
		p.mu.Unlock()
		if err == nil {
			err = p.store.await(w, last)
		}
		if err != nil {
			return err
		}
	}
	if err := r.saveAll(); err != nil { // saves the payments that were evicted in the meantime
		return err
	}
	// Delete the old pages last, so that they are intact after a crash.
	w := p.store.NewWrite()
	if err := w.DeleteRange([]byte{storekey.PeerPage}, pageKey(first)); err != nil {
		return err
	}
	if err := p.store.Commit(w, false); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes -= old
	p.liveBytes = p.bytes
	return nil
}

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
	// roomToGrow is by how much pages may grow beyond twice what they hold, before they
	// are written anew.
	compactionSlack = 64 << 20
	// dumpStep is the number of payments that are written anew at once: nobody waits
	// longer than for so many.
	dumpStep = 256
)

// pages are a Board's log in the store (see [fastpay.Board.KeepLog]), a value each for what
// came together. Pages are written in order, and a synced one makes all before it durable. There
// is always one, and none is missing between others unless the store has lost it.
type pages struct {
	store *Store

	mu        sync.Mutex // held while a page is written, so that none overtakes another; guards what follows
	next      uint64     // number of the next page
	bytes     int64      // of all pages
	liveBytes int64      // of those that were left when they were last written anew
	spare     []byte
}

func pageKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{storekey.PeerPage}, number)
}

// checksum guards a page: what is in it is not verified again.
var checksum = crc32.MakeTable(crc32.Castagnoli)

// write adds a page to a set of changes, unless it would be empty. The caller holds mu.
func (p *pages) write(w *Write, log []byte) error {
	if len(log) == 0 {
		return nil
	}
	return p.add(w, log)
}

func (p *pages) add(w *Write, log []byte) error {
	page := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(log)), crc32.Checksum(log, checksum))
	if err := w.Set(pageKey(p.next), append(page, log...)); err != nil {
		return err
	}
	p.next++
	p.bytes += int64(len(log))
	return nil
}

// open reads what the store holds into a Board, which keeps its log from then on.
func (p *pages) open(b *fastpay.Board) (*fastpay.Restored, error) {
	into := &fastpay.Restored{}
	format, err := p.store.Get([]byte{storekey.PeerFormat})
	switch {
	case err != nil:
		return nil, err
	case format == nil:
		// A new store has nothing to take over, and is of this format then.
		if err = p.store.Each([]byte{storekey.PeerPage}, func(_, _ []byte) error {
			return fmt.Errorf("%w (it has log pages but no format number)", ErrStoreDamaged)
		}); err == nil {
			err = p.upgrade(b, into)
		}
	case len(format) == 1 && format[0] == 2:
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
		_ = b.AddEvidence(e) // known if both payments are held
		return nil
	})
}

// load reads all pages into a Board.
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
	p.liveBytes = p.bytes / 2 // written anew before long if half of it is of no use
	return err
}

// save writes the evidence and the promises that have come since the last page. With sync it
// returns once all of it is on disk. more is written and made durable together with it; it
// may be nil.
func (r *Replica) save(more *Write, sync bool) error {
	p := r.pages
	if p == nil {
		return nil
	}
	if more == nil {
		more = p.store.NewWrite()
	}
	p.mu.Lock()
	var err error
	if r.cfg.VoteKey == nil {
		err = r.cursors.save(more) // first: what they end behind is on a page then
	}
	r.mu.Lock()
	log, drafts := r.board.TakeLog(p.spare[:0]), r.drafts
	var left []eviction
	if r.history != nil {
		var perr error
		left, perr = r.history.save(r, more)
		err = errors.Join(err, perr)
	}
	r.mu.Unlock()
	if len(left) > 0 {
		err = errors.Join(err, r.history.saveEvicted(more, left))
	}
	if err == nil { // else nothing is written, and its number is free
		err = p.write(more, log)
	}
	p.spare = log
	if more.Empty() && !sync {
		p.mu.Unlock()
		return err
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
	return err
}

// tidy writes all that is held anew if most of the pages is of no use any more.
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
	if err := r.save(nil, false); err != nil { // what the Board has let go meanwhile
		return err
	}
	// Only now: until then a crash finds the old pages whole.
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

package notes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

const (
	maxExpected = 16_384
	// expectedLife is the age at which Open stops waiting for a text. Many payers never send one.
	expectedLife = 7 * 24 * time.Hour
	// textWait is the longest usual delay between a payment and its text: one or two round trips.
	textWait = 300 * time.Millisecond
)

// inbox holds the incoming payments whose text has not arrived.
type inbox struct {
	mu       sync.Mutex
	expected *simplelru.LRU[fastpay.ID, *expected]
}

// expected is an entry of the inbox. It is immutable, and its exported fields are stored.
type expected struct {
	Payee common.Address
	Hash  common.Hash
	Since uint64 // Unix seconds

	seenAt time.Time // zero if it is from an earlier run
}

func (p *Post) openInbox() error {
	stored, err := load[expected](p.cfg.Store, storekey.ClientNoteExpected)
	if err != nil {
		return err
	}
	if p.in.expected, err = simplelru.NewLRU[fastpay.ID, *expected](maxExpected, nil); err != nil {
		return err
	}
	byAge := func(a, b fastpay.ID) int { return cmp.Compare(stored[a].Since, stored[b].Since) }
	for _, id := range slices.SortedFunc(maps.Keys(stored), byAge) {
		if e := stored[id]; time.Since(time.Unix(int64(e.Since), 0)) < expectedLife {
			p.in.expected.Add(id, e)
		} else if err := p.giveUp(id); err != nil {
			return err
		}
	}
	return nil
}

// Expect starts fetching the text of a payment's note and returns at once. It can be called repeatedly, and reports
// whether the text is likely to arrive soon. Errors come from the store.
func (p *Post) Expect(tx *fastpay.Tx) (soon bool, err error) {
	p.in.mu.Lock()
	defer p.in.mu.Unlock()
	id := tx.ID()
	if e, known := p.in.expected.Peek(id); known {
		return time.Since(e.seenAt) < textWait, nil
	}
	if text, err := p.cfg.Store.Get([]byte(storeKey(storekey.ClientNoteText, id))); text != nil || err != nil {
		return false, err
	}
	if p.in.expected.Len() == maxExpected {
		oldest, _, _ := p.in.expected.GetOldest()
		if err := p.giveUp(oldest); err != nil {
			return false, err
		}
	}
	now := time.Now()
	e := &expected{Payee: tx.Recipient(), Hash: tx.Envelope().Note, Since: uint64(now.Unix()), seenAt: now}
	p.in.expected.Add(id, e)
	for _, k := range p.keepers.list() {
		k.expected.add(id, e)
	}
	return true, save(p.cfg.Store, storekey.ClientNoteExpected, id, e)
}

// Text returns the text of a payment's note, or "" if it has not arrived. Errors come from the store.
func (p *Post) Text(id fastpay.ID) (string, error) {
	text, err := p.cfg.Store.Get([]byte(storeKey(storekey.ClientNoteText, id)))
	return string(text), err
}

// fetchFrom requests the expected texts from a keeper until ctx ends.
func (p *Post) fetchFrom(ctx context.Context, k *keeper) error {
	p.in.mu.Lock()
	for _, id := range p.in.expected.Keys() {
		e, _ := p.in.expected.Peek(id)
		k.expected.add(id, e)
	}
	p.in.mu.Unlock()
	return k.expected.serve(ctx, k.limiter, func(ctx context.Context, due map[fastpay.ID]*expected) error {
		res, _ := p.request(ctx, k, &p2p.NotesRequest{WantNotes: slices.Collect(maps.Keys(due))}) // unanswered entries are retried
		for _, note := range res.Notes {
			e := due[note.ID]
			// A keeper stores one note per payment, so a bad note is not requested again.
			if e != nil && p.cfg.Key(e.Payee) != nil && k.expected.remove(note.ID) {
				if err := p.read(&note, e); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// read decrypts a note and stores its text if it matches the expected hash. Errors come from the store.
func (p *Post) read(note *p2p.SealedNote, e *expected) error {
	text, err := unseal(p.cfg.ChainID, p.cfg.Key(e.Payee), note, e.Hash)
	if err != nil {
		p.dropped.WithLabelValues("bad_note").Inc()
		logger.Debugw("opening a note", "tx", note.ID, "error", err)
		return nil
	}
	p.in.mu.Lock()
	defer p.in.mu.Unlock()
	return p.storeText(note.ID, text)
}

func (p *Post) giveUp(id fastpay.ID) error {
	p.dropped.WithLabelValues("never_came").Inc()
	return p.storeText(id, "")
}

// storeText stores a text and stops fetching it. The caller holds mu.
func (p *Post) storeText(id fastpay.ID, text string) error {
	p.in.expected.Remove(id)
	for _, k := range p.keepers.list() {
		k.expected.remove(id)
	}
	return p.cfg.Store.Put(map[string][]byte{storeKey(storekey.ClientNoteExpected, id): nil, storeKey(storekey.ClientNoteText, id): []byte(text)}, false)
}

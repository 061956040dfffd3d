package notes

import (
	"context"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	lru "github.com/hashicorp/golang-lru/v2"
)

// Delivery is the delivery status of a note's text. It is empty if there was no text to send.
type Delivery string

const (
	// Sent means that keepers store the sealed text for the payee. There is no read receipt.
	Sent Delivery = "sent"
	// Pending means that the wallet is still trying, and will continue after a restart.
	Pending Delivery = "pending"
	// NoKey means that the keepers have no note key for the payee, who receives only the hash.
	NoKey Delivery = "no_key"
	// Unfit means that the text is too long or not UTF-8, so the payee receives only the hash. See [Fits].
	Unfit Delivery = "unfit"
	// Failed means that no keeper stored the text in time, or that too many were pending. The payee receives only the
	// hash.
	Failed Delivery = "failed"
)

const (
	maxOutgoing = 4096
	// maxPayeeKeys limits the cached note keys of recent payees. An account's key never changes.
	maxPayeeKeys = 4096
	// outgoingLife is how long one run tries to send a text.
	outgoingLife = time.Hour
	// keeperWait is how long to wait for silent keepers after others have answered.
	keeperWait = 250 * time.Millisecond
)

// outbox holds the pending texts.
type outbox struct {
	changed wake.Signal
	keys    *lru.Cache[common.Address, p2p.NoteKey] // verified
	mu      sync.Mutex                              // guards pending, and the unexported fields of its values
	pending map[fastpay.ID]*outgoing
}

// outgoing is a pending text. Its exported fields are stored.
type outgoing struct {
	Payer, Payee common.Address
	Text         string

	done     chan struct{}       // closed when its status is stored
	sealing  sync.Mutex          // keepers return the key concurrently; only one goroutine seals
	began    time.Time           // zero while a text from an earlier run waits for connections
	sealed   *p2p.SealedNote     // nil until a key is found
	answered map[p2p.PeerID]bool // keepers that have no key or, once the text is sealed, that store it
	enough   time.Time           // since when the answers have been sufficient, or zero
}

func (p *Post) openOutbox() (err error) {
	p.out.changed = wake.NewSignal()
	if p.out.keys, err = lru.New[common.Address, p2p.NoteKey](maxPayeeKeys); err != nil {
		return err
	}
	p.out.pending, err = load[outgoing](p.cfg.Store, storekey.ClientNoteLetter)
	for _, l := range p.out.pending {
		l.done = make(chan struct{})
	}
	return err
}

// Send queues the text of a payment's note and returns at once. The store's next sync makes it durable. Errors come
// from the store.
func (p *Post) Send(tx *fastpay.Tx, text string) error {
	id, l := tx.ID(), &outgoing{Payer: tx.Sender(), Payee: tx.Recipient(), Text: text, done: make(chan struct{})}
	if key, known := p.out.keys.Get(l.Payee); known && Fits(text) {
		l.sealed = p.sealWith([]p2p.NoteKey{key}, id, l) // the text then reaches the keepers together with the payment
	}
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	switch {
	case p.out.pending[id] != nil:
		return nil
	case !Fits(text):
		return p.finish(id, Unfit)
	case len(p.out.pending) >= maxOutgoing:
		return p.finish(id, Failed)
	}
	if err := save(p.cfg.Store, storekey.ClientNoteLetter, id, l); err != nil {
		return err
	}
	p.out.pending[id] = l
	p.begin(id, l)
	return nil
}

// Delivery waits for the final status of a payment's text. It returns [Pending] if ctx ends first. Errors come from the
// store.
func (p *Post) Delivery(ctx context.Context, id fastpay.ID) (Delivery, error) {
	p.out.mu.Lock()
	l := p.out.pending[id]
	p.out.mu.Unlock()
	if l != nil {
		select {
		case <-l.done:
		case <-ctx.Done():
			return Pending, nil
		}
	}
	stored, err := p.cfg.Store.Get([]byte(storeKey(storekey.ClientNoteDelivery, id)))
	return Delivery(stored), err
}

// resume restarts the pending texts of an earlier run, except those whose payer's key the wallet no longer has.
func (p *Post) resume(ctx context.Context) error {
	if err := p.cfg.Connected(ctx); err != nil {
		return err
	}
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	for id, l := range p.out.pending {
		if l.began.IsZero() && p.cfg.Key(l.Payer) != nil {
			p.begin(id, l)
		}
	}
	return nil
}

// begin queues a text's next step at all keepers: fetching the key, or storing the sealed text. The caller holds mu.
func (p *Post) begin(id fastpay.ID, l *outgoing) {
	l.began, l.answered, l.enough = time.Now(), make(map[p2p.PeerID]bool), time.Time{}
	for _, k := range p.keepers.list() {
		k.outgoing.add(id, l)
	}
	p.out.changed.Notify()
}

// resolveOutgoing finishes pending texts as answers arrive and timeouts pass, until ctx ends.
func (p *Post) resolveOutgoing(ctx context.Context) (err error) {
	for wait := never; err == nil && wake.Wait(ctx, p.out.changed, wait) == nil; {
		wait, err = p.finishDue(time.Now())
	}
	return err
}

// finishDue finishes the texts that are due and returns the time until the next one.
func (p *Post) finishDue(now time.Time) (wait time.Duration, err error) {
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	wait, keepers, allUnsupported := never, p.keepers.list(), p.keepers.allUnsupported()
	for id, l := range p.out.pending {
		if l.began.IsZero() {
			continue
		}
		if d, at := l.outcome(keepers, allUnsupported, now); at.After(now) {
			wait = min(wait, at.Sub(now))
		} else if err := p.finish(id, d); err != nil {
			return 0, err
		}
	}
	return wait, nil
}

// outcome returns the status that a text will have, and when, if no further keeper answers.
func (l *outgoing) outcome(keepers []*keeper, allUnsupported bool, now time.Time) (Delivery, time.Time) {
	answers := 0
	for _, k := range keepers {
		if l.answered[k.id] {
			answers++
		}
	}
	most, all := 2*answers > len(keepers), answers > 0 && answers == len(keepers)
	d, sure, enough := NoKey, all || allUnsupported, most
	if l.sealed != nil {
		d, sure, enough = Sent, most, answers > 0
	}
	switch {
	case sure:
		return d, now
	case !enough:
		return Failed, l.began.Add(outgoingLife)
	case l.enough.IsZero():
		l.enough = now
	}
	return d, l.enough.Add(keeperWait)
}

// finish stores a text's final status. A sent text is still uploaded to the slower keepers. The caller holds mu.
func (p *Post) finish(id fastpay.ID, d Delivery) error {
	if err := p.cfg.Store.Put(map[string][]byte{storeKey(storekey.ClientNoteLetter, id): nil, storeKey(storekey.ClientNoteDelivery, id): []byte(d)}, false); err != nil {
		return err
	}
	if d != Sent {
		p.dropped.WithLabelValues(string(d)).Inc()
		for _, k := range p.keepers.list() {
			k.outgoing.remove(id)
		}
	}
	if l := p.out.pending[id]; l != nil {
		delete(p.out.pending, id)
		close(l.done)
	}
	return nil
}

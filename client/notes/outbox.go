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
)

// Delivery is what became of the text of a note. It is empty if there was no text to send.
type Delivery string

const (
	// Sent: keepers have the sealed text for the payee. Nobody tells whether the payee has read it.
	Sent Delivery = "sent"
	// Pending: the wallet is still trying, and goes on after a restart.
	Pending Delivery = "pending"
	// NoKey: the keepers know no note key of the payee, so only the hash travels.
	NoKey Delivery = "no_key"
	// Unfit: the text is too long or not UTF-8, so only the hash travels. See [Fits].
	Unfit Delivery = "unfit"
	// Failed: no keeper took the text in time, or too many were pending, so only the hash travels.
	Failed Delivery = "failed"
)

const (
	maxOutgoing = 4096
	// letterLife is how long one run tries to send a text.
	outgoingLife = time.Hour
	// keeperPatience is how long silent keepers are waited for once others have answered.
	keeperWait = 250 * time.Millisecond
)

// outbox has the texts that are pending.
type outbox struct {
	changed wake.Signal
	mu      sync.Mutex // guards letters, and their fields that are not stored
	pending map[fastpay.ID]*outgoing
}

// letter is a text on its way. The exported fields are stored.
type outgoing struct {
	Payer, Payee common.Address
	Text         string

	done     chan struct{}       // closed when its delivery is stored
	sealing  sync.Mutex          // all keepers bring the key at once, and one seals
	began    time.Time           // zero: it is of an earlier run, and waits for connections
	sealed   *p2p.SealedNote     // nil until a key is found
	answered map[p2p.PeerID]bool // the keepers that have no key; once it is sealed, those that keep it
	enough   time.Time           // since when these answers would do; zero: they would not
}

func (p *Post) openOutbox() (err error) {
	p.out.changed = wake.NewSignal()
	p.out.pending, err = load[outgoing](p.cfg.Store, storekey.ClientNoteLetter)
	for _, l := range p.out.pending {
		l.done = make(chan struct{})
	}
	return err
}

// Send takes on the text of a payment's note and returns at once. The store's next sync makes it durable. The
// error is the store's.
func (p *Post) Send(tx *fastpay.Tx, text string) error {
	p.out.mu.Lock()
	defer p.out.mu.Unlock()
	id := tx.ID()
	switch {
	case p.out.pending[id] != nil:
		return nil
	case !Fits(text):
		return p.finish(id, Unfit)
	case len(p.out.pending) >= maxOutgoing:
		return p.finish(id, Failed)
	}
	l := &outgoing{Payer: tx.Sender(), Payee: tx.Recipient(), Text: text, done: make(chan struct{})}
	if err := save(p.cfg.Store, storekey.ClientNoteLetter, id, l); err != nil {
		return err
	}
	p.out.pending[id] = l
	p.begin(id, l)
	return nil
}

// Delivery waits until it is known what became of a payment's text. It returns [Pending] if ctx ends before.
// The error is the store's.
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

// resume goes on with the letters of an earlier run, unless the wallet has no key of their payer now.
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

// begin has all keepers asked for what a letter needs next. The caller holds mu.
func (p *Post) begin(id fastpay.ID, l *outgoing) {
	l.began, l.answered, l.enough = time.Now(), make(map[p2p.PeerID]bool), time.Time{}
	for _, k := range p.keepers.list() {
		k.outgoing.add(id, l)
	}
	p.out.changed.Notify()
}

// judge ends letters as answers come and time passes, until ctx ends.
func (p *Post) resolveOutgoing(ctx context.Context) (err error) {
	for wait := never; err == nil && wake.Wait(ctx, p.out.changed, wait) == nil; {
		wait, err = p.finishDue(time.Now())
	}
	return err
}

// finishDue ends the letters whose time has come, and returns how long the next one has.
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

// outlook says how a letter ends, and when, if no further keeper answers.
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

// finish stores what became of a text. One that is sent still goes to the slower keepers. The caller holds mu.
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

package daemon

import (
	"context"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// shown is what commands are told of payments: what the peer knows, or, of an aggregator, what it has on
// disk.
type shown interface {
	Record(id fastpay.ID) (rec replica.Record, ok bool, err error)
	// Records returns a page of payments, the newest first.
	Records(f replica.Filter) (replica.Page, error)
	// Since returns up to max payments that changed after a version, the earliest
	// change first, and the version up to which that is complete.
	Since(version uint64, max int) (records []replica.Record, upTo uint64, err error)
	Version() uint64
	// Changed is closed at the next change.
	Changed() <-chan struct{}
}

var (
	_ shown = kept{}
	_ shown = memory{}
)

// kept is what an aggregator has on disk.
type kept struct{ *archive.Archive }

func (k kept) Records(f replica.Filter) (replica.Page, error) {
	page, err := k.Archive.Records(archive.Filter{Stage: f.Stage, Address: f.Address, Since: f.Since, Until: f.Until, Limit: f.Limit, Before: f.Before})
	return replica.Page(page), err
}

// memory is what a peer has in memory, and a wallet in its past.
type memory struct{ replica *replica.Replica }

func (m memory) Record(id fastpay.ID) (rec replica.Record, ok bool, err error) {
	rec, ok = m.replica.Record(id)
	return rec, ok, nil
}

func (m memory) Records(f replica.Filter) (replica.Page, error) { return m.replica.Records(f) }

func (m memory) Since(version uint64, max int) (records []replica.Record, upTo uint64, err error) {
	changes := m.replica.Since(version, max)
	return changes.Records, changes.UpTo, nil
}

func (m memory) Version() (version uint64) {
	m.replica.Read(func(b *fastpay.Board) { version = b.Version() })
	return version
}

func (m memory) Changed() <-chan struct{} { return m.replica.Changed() }

// payment describes a payment; ok is false if it is not known here.
func (d *Daemon) payment(id fastpay.ID) (doc document.Payment, ok bool, err error) {
	rec, ok, err := d.shown.Record(id)
	if err != nil || !ok {
		return document.Payment{}, false, err
	}
	doc, ok = d.describer.PaymentOf(&rec)
	return doc, ok, nil
}

// find lets a client ask for a payment that it does not hold, which can be one of others.
func (d *Daemon) find(ctx context.Context, id fastpay.ID) {
	if d.client == nil {
		return
	}
	if _, known := d.replica.Record(id); !known {
		if err := d.client.Ask(ctx, id); err != nil {
			logger.Debugw("asking for a payment", "tx", id, "error", err)
		}
	}
}

// awaitStage waits until a payment has come to a stage or cannot any more, or ctx ends.
func (d *Daemon) awaitStage(ctx context.Context, id fastpay.ID, want fastpay.Stage) error {
	if d.client != nil { // which asks for payments of others
		_, err := d.client.Wait(ctx, id, want)
		return err
	}
	for {
		changed := d.shown.Changed()
		rec, ok, err := d.shown.Record(id)
		if err != nil || ok && (rec.Stage.Rank() >= want.Rank() || rec.Stage.Terminal()) {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

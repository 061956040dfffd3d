package control

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// History is the source of the payment records that commands see: an aggregator's archive, or else the replica.
type History interface {
	Record(id fastpay.ID) (rec replica.Record, ok bool, err error)
	// Records returns a page of payments, newest first.
	Records(f replica.Filter) (replica.Page, error)
	// Since returns up to max payments that changed after a version, earliest change first, and the version up to which
	// the result is complete.
	Since(version uint64, max int) (records []replica.Record, upTo uint64, err error)
	Version() uint64
	// Changed returns a channel that is closed at the next change.
	Changed() <-chan struct{}
	// Failed returns the error that stopped writes to disk, or nil.
	Failed() error
}

// replicaHistory adapts a replica to History.
type replicaHistory struct{ *replica.Replica }

func (h replicaHistory) Record(id fastpay.ID) (rec replica.Record, ok bool, err error) {
	rec, ok = h.Replica.Record(id)
	return rec, ok, nil
}

func (h replicaHistory) Since(version uint64, max int) (records []replica.Record, upTo uint64, err error) {
	changes := h.Replica.Since(version, max)
	return changes.Records, changes.UpTo, nil
}

func (h replicaHistory) Version() (version uint64) {
	h.Read(func(b *fastpay.Board) { version = b.Version() })
	return version
}

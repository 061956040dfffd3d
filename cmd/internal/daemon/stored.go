package daemon

import (
	"errors"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Stored gives access to the QCs in the home of a client that is not running. It needs no key, chain node or other
// peer.
type Stored struct {
	lock    *home.Lock
	store   *replica.Store
	replica *replica.Replica
}

// OpenStored locks a home until [Stored.Close], and reads its store.
func OpenStored(h *home.Home, rules *fastpay.Rules, command string) (_ *Stored, err error) {
	s := new(Stored)
	if s.lock, err = h.Lock(command); err != nil {
		return nil, err
	}
	if s.store, err = replica.OpenStore(h.DataDir(), h.DataFS(vfs.Default)); err != nil {
		return nil, errors.Join(err, s.lock.Free())
	}
	if s.replica, err = replica.New(replica.Config{Rules: rules, Limits: fastpay.DefaultBoardLimits(), Store: s.store}); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// QC returns the QC of a payment, or nil if none is stored.
func (s *Stored) QC(id fastpay.ID) (qc *fastpay.QC) {
	s.replica.Read(func(b *fastpay.Board) { qc, _ = b.QC(id) })
	return qc
}

// Close closes the store and unlocks the home.
func (s *Stored) Close() error { return errors.Join(s.store.Close(), s.lock.Free()) }

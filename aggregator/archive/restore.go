package archive

import (
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// restore gives the Board the archived data that it lacks: payments that are not final, refusals, which no peer could
// resend, and final outcomes, which saves querying the node for every lane. It also queues the Board's payments that
// the archive lacks.
func (a *Archive) restore() error {
	missing, err := a.loadOpen()
	if err != nil {
		return err
	}
	err = a.cfg.Source.Update(func(b *fastpay.Board) {
		for _, e := range missing {
			restoreEntry(b, e)
		}
	})
	if err != nil {
		return err
	}
	var ids []fastpay.ID
	a.cfg.Source.Read(func(b *fastpay.Board) { ids, _ = b.Since(0, b.Len()) })
	known := make(map[fastpay.ID]*storedEntry)
	for _, id := range ids {
		value, err := a.cfg.Store.Get(keyOf(storekey.AggregatorEntry, id))
		if err != nil {
			return err
		}
		if value == nil {
			a.unarchived = append(a.unarchived, id) // put skips it if it was dropped
			continue
		}
		s, err := decodeStored(value)
		if err != nil {
			return err
		}
		known[id] = s
	}
	return a.cfg.Source.Update(func(b *fastpay.Board) {
		for id, s := range known {
			if s.Final && s.Outcome != nil {
				b.NoteOutcome(*s.Outcome.outcome())
			}
			for signer, reject := range s.rejects() {
				b.NoteReject(id, signer, reject)
			}
		}
		b.ApplyChain(fastpay.ChainView{Finalized: a.state.Finalized})
		a.archivedVersion = b.Version()
		a.retainUnarchived(b)
	})
}

// restoreEntry adds a payment that is not final to a Board.
func restoreEntry(b *fastpay.Board, e *entry) {
	r := &e.record
	if r.QC != nil {
		_ = b.AddQC(r.QC) // fails only if the Board already has it
	} else if err := b.AddTx(r.Tx); err != nil && !errors.Is(err, fastpay.ErrKnown) {
		return // the Board is full; a sweep will drop the payment
	}
	for _, c := range r.Certificates {
		_ = b.AddCertificate(c) // likewise
	}
}

// loadOpen returns the payments that are not final and that the Board lacks. It also initializes uncertified and
// dropped.
func (a *Archive) loadOpen() (missing []*entry, err error) {
	skipped := 0
	err = a.cfg.Store.Each([]byte{storekey.AggregatorOpen}, func(key, flag []byte) error {
		id := fastpay.ID(key[1:])
		if flag[0] == 0 {
			a.uncertified[id] = struct{}{}
		}
		if a.onBoard(id) {
			return nil
		}
		value, err := a.cfg.Store.Get(keyOf(storekey.AggregatorEntry, id))
		if err != nil {
			return err
		}
		s, err := decodeStored(value)
		if err != nil {
			return fmt.Errorf("payment %s: %w", id, err)
		}
		e, err := s.entry(a.cfg.Rules)
		if err != nil {
			skipped++
			return nil
		}
		missing = append(missing, e)
		return nil
	})
	if skipped > 0 {
		logger.Warnw("hiding archived payments that fail verification under this network file", "payments", skipped)
	}
	if err != nil {
		return nil, err
	}
	return missing, a.cfg.Store.Each([]byte{storekey.AggregatorDropped}, func(_, _ []byte) error {
		a.dropped++
		return nil
	})
}

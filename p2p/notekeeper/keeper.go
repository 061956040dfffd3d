// Package notekeeper is what a validator or an aggregator does for the notes of payments: it keeps the keys that
// payees hand out and the texts that payers have sealed for them. It can read none of these texts.
package notekeeper

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/time/rate"
)

const (
	maxKeys  = 1 << 19 // about 90 MB
	maxNotes = 1 << 17 // about 100 MB
	// keysPerSecond is for all peers together. Keys cost nothing to make, and verifying them must not hold up votes.
	keysPerSecond = 1024
	// votePatience is how long a note waits for its payment, which it may have overtaken.
	voteTimeout = 500 * time.Millisecond
)

var (
	errForged = errors.New("invalid signature on a note or a note key")
	errBusy   = errors.New("rate limit for note keys exceeded")
)

// Payments are those that the peer holds. A *replica.Replica has them.
type Payments interface {
	Tx(id fastpay.ID) (*fastpay.Tx, bool)
	Await(ctx context.Context, id fastpay.ID, done func(fastpay.Stage) bool) (fastpay.Stage, error)
}

// Keeper implements [p2p.NoteKeeper]. Safe for concurrent use.
type Keeper struct {
	chainID  uint64
	payments Payments
	keys     *ring[p2p.NoteKey]
	notes    *ring[p2p.SealedNote]
	newKeys  *rate.Limiter
	dropped  *prometheus.CounterVec
}

// New returns a keeper with what a store holds. reg may be nil.
func New(chainID uint64, payments Payments, store Store, reg prometheus.Registerer) *Keeper {
	dropped := promauto.With(reg).NewCounterVec(prometheus.CounterOpts{
		Name: "allegro_notes_dropped_total", Help: "Note keys and sealed notes that were refused or evicted.",
	}, []string{"reason"})
	return &Keeper{
		chainID: chainID, payments: payments, dropped: dropped, newKeys: rate.NewLimiter(keysPerSecond, keysPerSecond),
		keys:  &ring[p2p.NoteKey]{store: store, prefix: storekey.PeerNoteKeys, size: maxKeys, evicted: dropped.WithLabelValues("old_key")},
		notes: &ring[p2p.SealedNote]{store: store, prefix: storekey.PeerSealedNotes, size: maxNotes, evicted: dropped.WithLabelValues("old_note")},
	}
}

// Answer keeps what a request brings and looks up what it asks for. The first forgery ends it.
func (k *Keeper) Answer(ctx context.Context, req *p2p.NotesRequest) (res p2p.NotesResponse, err error) {
	if err := k.keepKeys(req.Keys); err != nil {
		return res, err
	}
	if res.Kept, err = k.keepNotes(ctx, req.Notes); err != nil {
		return res, err
	}
	if _, res.Lacking, err = find(k.keys, req.Offered); err != nil {
		return res, err
	}
	if res.Keys, _, err = find(k.keys, req.WantKeys); err != nil {
		return res, err
	}
	res.Notes, _, err = find(k.notes, req.WantNotes)
	return res, err
}

func (k *Keeper) keepKeys(keys []p2p.NoteKey) error {
	if len(keys) > 0 && !k.newKeys.AllowN(time.Now(), len(keys)) {
		k.dropped.WithLabelValues("busy").Add(float64(len(keys)))
		return errBusy
	}
	for _, key := range keys {
		if err := k.keys.add(key.Account[:], &key, func() error { return k.verified(key.Verify(k.chainID)) }); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) keepNotes(ctx context.Context, notes []p2p.SealedNote) (kept []fastpay.ID, err error) {
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()
	for _, note := range notes {
		// A payment without a vote may be without money, and its note would push out others for free.
		_, err := k.payments.Await(ctx, note.ID, func(at fastpay.Stage) bool { return at.Rank() >= fastpay.StageAccepted.Rank() })
		tx, held := k.payments.Tx(note.ID)
		if err != nil || !held || tx.Envelope().Note == (common.Hash{}) {
			k.dropped.WithLabelValues("no_payment").Inc()
			continue
		}
		if err := k.notes.add(note.ID[:], &note, func() error { return k.verified(note.Verify(tx.Sender())) }); err != nil {
			return nil, err
		}
		kept = append(kept, note.ID)
	}
	return kept, nil
}

// verified counts and refuses what has not verified.
func (k *Keeper) verified(ok bool) error {
	if !ok {
		k.dropped.WithLabelValues("forged").Inc()
		return errForged
	}
	return nil
}

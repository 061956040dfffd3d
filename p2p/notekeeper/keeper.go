// Package notekeeper stores payment notes on validators and aggregators: the public keys that payees publish, and the
// texts that payers encrypt to those keys. It cannot decrypt the texts.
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
	// keysPerSecond limits all peers together. Keys are free to generate, and verifying them must not delay votes.
	keysPerSecond = 1024
	// voteTimeout is how long a note waits for the first vote for its payment, which may arrive later than the note.
	voteTimeout = 500 * time.Millisecond
)

var (
	errForged = errors.New("invalid signature on a note or a note key")
	errBusy   = errors.New("rate limit for note keys exceeded")
)

// Payments looks up the peer's payments. *replica.Replica implements it.
type Payments interface {
	Tx(id fastpay.ID) (*fastpay.Tx, bool)
	Await(ctx context.Context, id fastpay.ID, done func(fastpay.Stage) bool) (fastpay.Stage, error)
}

// Keeper implements [p2p.NoteKeeper]. It is safe for concurrent use.
type Keeper struct {
	chainID  uint64
	payments Payments
	keys     *ring[p2p.NoteKey]
	notes    *ring[p2p.SealedNote]
	newKeys  *rate.Limiter
	dropped  *prometheus.CounterVec
}

// New returns a Keeper that uses the keys and notes in store. reg may be nil.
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

// Answer stores the keys and notes in a request and returns the requested ones. It stops at the first invalid
// signature.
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
		// Require a vote: an unfunded payment's note could otherwise evict other notes for free.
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

// verified returns errForged and counts the failure unless ok is set.
func (k *Keeper) verified(ok bool) error {
	if !ok {
		k.dropped.WithLabelValues("forged").Inc()
		return errForged
	}
	return nil
}

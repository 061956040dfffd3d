package p2p_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

func TestSenderOfWorthlessPaymentsIsThrottled(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, stranger, honest := s.start(validator(0), 0), s.startWallet("stranger", s.world.Account(0)), s.startWallet("honest", s.world.Account(1))
		s.ready(v, stranger, honest)
		for range 1_000 {
			v.Charge(stranger.ID())
		}
		payments := s.world.Payments(3)
		require.NoError(s, stranger.PublishPayments(s.Context(), s.world.Now.ID(), payments[:1]))
		require.NoError(s, honest.PublishPayments(s.Context(), s.world.Now.ID(), payments[1:2]))
		time.Sleep(time.Minute)
		require.Len(s, v.rec.Payments(), 1)
		require.NoError(s, stranger.PublishPayments(s.Context(), s.world.Now.ID(), payments[2:]))
		time.Sleep(time.Second)
		require.Len(s, v.rec.Payments(), 2, "the debt has decayed")
	})
}

// A payee that fetches predecessors under load requests a few payments from each of the same large batches.
func TestSyncIsChargedOnlyForTreesThatWereBuilt(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		v, w := s.startAll()[0], s.startWallet("wallet", s.world.Account(0))
		s.ready(w)
		tx := s.world.Tx(s.world.Now, 0, 0)
		ids := []fastpay.ID{tx.ID()}
		for i := range fastpay.MaxBatch - 1 {
			ids = append(ids, fastpay.ID{byte(i >> 8), byte(i)})
		}
		item := p2p.SyncItem{Tx: tx, Stage: fastpay.StageCertified}
		for signer := range s.world.Now.Len() {
			batch := s.world.Batch(s.world.Now, signer, ids...)
			item.Certificates = append(item.Certificates, batch.Certificate(slices.Index(batch.IDs(), tx.ID())))
		}
		throttled := func(leaves int) float64 {
			v.rec.SyncBy(func(context.Context, p2p.PeerID, p2p.SyncRequest) (p2p.SyncResponse, error) {
				return p2p.SyncResponse{Items: []p2p.SyncItem{item}, Leaves: leaves}, nil
			})
			for range 50 {
				_, err := w.Sync(s.Context(), v.ID(), p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: []fastpay.ID{tx.ID()}})
				require.NoError(s, err)
			}
			return v.count("allegro_throttled_total", "input", "sync")
		}
		require.Zero(s, throttled(0))
		require.Positive(s, throttled(len(item.Certificates)*len(ids)))
	})
}

func TestPublicNodeReceivesGossipAfterAnOverflow(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.start(validator(0), 0, func(c *p2p.Config) { c.Public, c.Jitter, c.Limits.Queue = true, rand.Float64, 8 })
		w := s.startWallet("wallet", s.world.Account(0))
		s.ready(v, w)
		publish := func(payments []fastpay.Payment) {
			for i := range payments {
				require.NoError(s, w.PublishPayments(s.Context(), s.world.Now.ID(), payments[i:i+1]))
				time.Sleep(10 * time.Millisecond)
			}
			time.Sleep(time.Second)
		}
		payments, resume := s.world.Payments(300), make(chan struct{})
		v.rec.JudgeBy(func(p2p.PeerID, any) error { <-resume; return nil })
		publish(payments[:280])
		close(resume)
		time.Sleep(time.Second)
		require.Positive(s, v.count("allegro_gossip_drop_total", "where", "validate"))
		before := len(v.rec.Payments())
		publish(payments[280:])
		require.GreaterOrEqual(s, len(v.rec.Payments()), before+20)
	})
}

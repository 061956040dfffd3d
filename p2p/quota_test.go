package p2p_test

import (
	"math/rand/v2"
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

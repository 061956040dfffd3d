package p2p_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// next returns the next message of a tail.
func (s *simulation) next(tail *p2p.Tail) p2p.Heard {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 10*time.Second)
	defer cancel()
	h, err := tail.Next(ctx)
	require.NoError(s, err)
	return h
}

func (s *simulation) tail(a *testNode) *p2p.Tail {
	s.Helper()
	tail, err := a.Tail()
	require.NoError(s, err)
	return tail
}

// A tail has each message once with its verdict, including the node's own messages.
func TestTailOfGossip(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		client := s.start("c0", -1)
		s.ready(client)
		w, ctx := s.world, s.Context()
		own, others := s.tail(client), s.tail(all[0])
		defer own.Close()
		defer others.Close()
		payments := w.Payments(2)
		require.NoError(s, client.PublishPayments(ctx, w.Now.ID(), payments))
		data := fastpay.EncodePayments(payments)
		mine, theirs := s.next(own), s.next(others)
		if !mine.Own || mine.From != client.ID() || theirs.Own || theirs.From != client.ID() {
			s.Errorf("the message is %v of %s here, %v of %s there", mine.Own, mine.From, theirs.Own, theirs.From)
		}
		for _, h := range []p2p.Heard{mine, theirs} {
			if h.Kind != "tx" || h.Topic != fastpay.TopicPrefix(w.Now.ID())+"/tx" || h.Committee != w.Now.ID() || string(h.Data) != string(data) ||
				h.Verdict != fastpay.VerdictAccept || h.Problem != nil || h.Dropped != 0 || h.ID != mine.ID || h.At.IsZero() {
				s.Errorf("received %+v", h)
			}
		}
		// Rejected messages are included, with the reason.
		require.NoError(s, client.PublishRaw(ctx, w.Now.ID(), "cert", []byte("junk")))
		if h := s.next(others); h.Kind != "cert" || h.Verdict != fastpay.VerdictReject || !errors.Is(h.Problem, fastpay.InvalidFormat) || string(h.Data) != "junk" {
			s.Errorf("received %+v", h)
		}
		time.Sleep(3 * time.Second) // long enough for duplicates
		waiting, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if h, err := others.Next(waiting); !errors.Is(err, context.DeadlineExceeded) {
			s.Errorf("received %+v, %v, want nothing more", h, err)
		}
		// The sender's score reflects the rejected message.
		s.until("inspected", time.Minute, func() bool { return score(all[0], client.ID()).Invalid["cert"] > 0 })
		if got := score(all[0], client.ID()); got.Score >= 0 || got.Standing != 0 || len(got.Invalid) != 1 {
			s.Errorf("the sender of junk has %+v", got)
		}
		if got := score(all[0], all[1].ID()); got.Standing != 2000 || got.Score != 2000 || len(got.Invalid) != 0 {
			s.Errorf("a validator has %+v", got)
		}
	})
}

// Scores of connected peers appear ten seconds after the start. A node without peers has none.
func TestScoresAppearAsTheHintDescribes(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all, alone := s.startAll(), s.start("c0", -1, func(c *p2p.Config) { c.Members = nil })
		if n := len(all[0].Scores()); n != 0 {
			s.Errorf("%d scores at the start", n)
		}
		time.Sleep(10 * time.Second)
		if n := len(all[0].Scores()); n != 1 {
			s.Errorf("%d scores after ten seconds, want 1", n)
		}
		if n := len(alone.Scores()); n != 0 {
			s.Errorf("%d scores without peers", n)
		}
	})
}

// score returns a node's score for a peer.
func score(a *testNode, id p2p.PeerID) p2p.ScoreInfo {
	for _, s := range a.Scores() {
		if s.ID == id {
			return s
		}
	}
	return p2p.ScoreInfo{}
}

// The number of readers is limited, and closing one frees its slot.
func TestTailsAreFew(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		node := s.startAll()[0]
		var open []*p2p.Tail
		for range p2p.MaxTails {
			open = append(open, s.tail(node))
		}
		if _, err := node.Tail(); !errors.Is(err, p2p.ErrTooManyTails) {
			s.Errorf("one reader too many: %v", err)
		}
		open[3].Close()
		open[3].Close()
		s.tail(node).Close()
		require.NoError(s, node.PublishHead(s.Context(), s.world.Head(s.world.Now, 0, 1)))
		s.next(open[0])
		ended, cancel := context.WithCancel(s.Context())
		cancel()
		if h, err := open[3].Next(ended); !errors.Is(err, context.Canceled) {
			s.Errorf("a closed reader received %+v, %v", h, err)
		}
	})
}

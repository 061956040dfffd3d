package p2p_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// seededJitter gives a validator deterministic random numbers.
func seededJitter(i int) func(*p2p.Config) {
	random := rand.New(rand.NewPCG(1, uint64(i)))
	var mu sync.Mutex
	return func(c *p2p.Config) {
		c.Jitter = func() float64 {
			mu.Lock()
			defer mu.Unlock()
			return random.Float64()
		}
	}
}

// witness holds the Board of a validator that receives votes only by gossip.
type witness struct {
	mu    sync.Mutex
	board *fastpay.Board
}

// convicted reports whether the Board has proof that a validator voted twice.
func (j *witness) convicted() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, e := range j.board.Evidence() {
		if _, member := e.Signer(); member {
			return true
		}
	}
	return false
}

// A validator that sends conflicting votes for one slot to different peers is detected, because they sometimes forward
// votes. Without forwarding it is not detected.
func TestTwoFacedMemberIsConvicted(t *testing.T) {
	const slots = 20
	never := func(int) func(*p2p.Config) {
		return func(c *p2p.Config) { c.Jitter = func() float64 { return 0.999 } }
	}
	for _, c := range []struct {
		name   string
		jitter func(i int) func(*p2p.Config)
		want   bool
	}{{"by chance", seededJitter, true}, {"never", never, false}} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, 4, func(s *simulation) {
				var all []*testNode
				var judges []*witness
				for i := range 4 {
					all = append(all, s.start(validator(i), i, c.jitter(i)))
					j := &witness{board: fastpay.NewBoard(s.world.Rules, fastpay.DefaultBoardLimits())}
					judges = append(judges, j)
					all[i].rec.JudgeBy(func(_ p2p.PeerID, v any) error {
						j.mu.Lock()
						defer j.mu.Unlock()
						return j.board.AddBatch(v.(*fastpay.Batch))
					})
				}
				s.ready(all...)
				time.Sleep(time.Second) // the meshes form
				honest, liar := judges[:3], all[3]
				notify := func(to *testNode, tx *fastpay.Tx) {
					require.NoError(s, liar.PublishTo(s.Context(), to.ID(), s.world.Now.ID(), "cert", s.world.BatchOf(3, tx).Encode()))
				}
				convicted := 0
				for payer := range slots {
					a, b := s.world.Evidence(s.world.Now, payer).Payments()
					for _, j := range honest {
						j.mu.Lock()
						_, _ = j.board.AddTx(a), j.board.AddTx(b)
						j.mu.Unlock()
					}
					notify(all[0], a)
					notify(all[1], b)
					notify(all[2], b)
					time.Sleep(2 * time.Second) // long enough for IHAVE
					convicted = 0
					for _, j := range honest {
						if j.convicted() {
							convicted++
						}
					}
					if convicted > 0 {
						break
					}
				}
				if (convicted > 0) != c.want {
					s.Errorf("after %d slots with two votes, %d of 3 validators have proof", slots, convicted)
				}
			})
		})
	}
}

// On average, one of the validators that receive a vote batch from its author forwards it. None forwards payments.
func TestVotesAreForwardedOnce(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		var all []*testNode
		for i := range 4 {
			all = append(all, s.start(validator(i), i, seededJitter(i)))
		}
		s.ready(all...)
		time.Sleep(time.Second) // the meshes form
		const batches = 100
		payments := s.world.Payments(batches)
		for i, p := range payments {
			require.NoError(s, all[0].PublishPayments(s.Context(), s.world.Now.ID(), payments[i:i+1]))
			require.NoError(s, all[0].PublishBatch(s.Context(), s.world.BatchOf(0, p.Tx)))
			time.Sleep(100 * time.Millisecond)
		}
		copies := func(topic string) (n float64) {
			for _, a := range all[1:] {
				n += a.count("allegro_gossip_messages_total", "topic", topic, "result", "duplicate")
			}
			return n
		}
		if n := copies("cert") / 2; n < 0.7*batches || n > 1.3*batches { // each forwarder sends to two others
			s.Errorf("%d batches are forwarded %v times", batches, n)
		}
		if n := copies("tx"); n != 0 {
			s.Errorf("payments that all have are forwarded %v times", n)
		}
	})
}

// Validators forward a wallet's payments to full peers that the wallet is not connected to, but not to each other.
func TestPaymentsAreForwardedOnlyToObservers(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		all, committee := s.startAll(), s.world.Now.ID()
		payer := s.startWallet("c0")
		s.ready(append(all, payer)...)
		require.False(s, all[0].HasVoteObservers(committee), "a wallet does not subscribe to votes")
		observer := s.start("c1", -1)
		s.ready(observer)
		time.Sleep(2 * time.Second) // the meshes form
		require.True(s, all[0].HasVoteObservers(committee))

		messages := func(n *testNode, result string) int {
			return int(n.count("allegro_gossip_messages_total", "topic", "tx", "result", result))
		}
		payments := s.world.Payments(20)
		for i := range payments {
			require.NoError(s, payer.PublishPayments(s.Context(), committee, payments[i:i+1]))
			time.Sleep(100 * time.Millisecond) // most of these pass without a heartbeat, and so without IHAVE
			require.Equal(s, i+1, messages(observer, "delivered"))
		}
		for _, v := range all {
			require.Equal(s, len(payments), messages(v, "delivered"))
			require.Zero(s, messages(v, "duplicate"))
		}
	})
}

// Validators announce a wallet's payment to the full peers for which their meshes have no room.
func TestObserversOutsideTheMeshReceivePayments(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		payer := s.startWallet("payer")
		var observers []*testNode
		for i := range 12 {
			observers = append(observers, s.start(fmt.Sprint("c", i), -1))
		}
		s.ready(append(all, payer)...)
		s.ready(observers...)
		time.Sleep(2 * time.Second) // the meshes form
		outside := slices.DeleteFunc(observers, func(n *testNode) bool { return n.Forwarded() })
		require.NotEmpty(s, outside)

		require.NoError(s, payer.PublishPayments(s.Context(), s.world.Now.ID(), s.world.Payments(1)))
		s.until("a peer outside the mesh has the payment", 3*time.Second, func() bool {
			return slices.ContainsFunc(outside, func(n *testNode) bool {
				return n.count("allegro_gossip_messages_total", "topic", "tx", "result", "delivered") == 1
			})
		})
	})
}

package p2p_test

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/rlp"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
)

func TestGossipReachesEverybodyInOneHop(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		all := s.startAll()
		client := s.start("c0", -1)
		s.ready(client)
		payments := s.world.Payments(3)
		began := time.Now()
		require.NoError(s, client.PublishPayments(s.Context(), s.world.Now.ID(), payments))
		for _, a := range all {
			s.await(a, func() bool { return len(a.rec.Payments()) == len(payments) })
		}
		if d := time.Since(began); d < roundTrip/2 || d > roundTrip/2+5*time.Millisecond {
			s.Errorf("payments took %s to arrive, want one way of a round trip of %s", d, roundTrip)
		}
		if n := len(client.rec.Payments()); n != 0 {
			s.Errorf("the publisher's own sink got %d payments", n)
		}
	})
}

func TestGossipCarriesEachKind(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		client := s.start("c0", -1)
		s.ready(client)
		w, ctx := s.world, s.Context()
		many := w.Payments(150) // three messages
		parent := many[0].Tx
		many[1].Parents = []*fastpay.QC{w.QC(w.Now, parent)}
		if err := errors.Join(
			all[0].PublishPayments(ctx, w.Now.ID(), many),
			all[0].PublishBatch(ctx, w.Batch(w.Now, 0, parent.ID())),
			all[0].PublishHead(ctx, w.Head(w.Now, 0, 9)),
			all[0].PublishEvidence(ctx, w.Evidence(w.Now, 3)),
		); err != nil {
			s.Fatal(err)
		}
		for _, a := range []*testNode{all[1], client} {
			s.await(a, func() bool {
				return len(a.rec.Payments()) == len(many) && len(a.rec.Batches()) == 1 && len(a.rec.Heads()) == 1 && len(a.rec.Evidence()) == 1
			})
			if n := a.count("allegro_gossip_messages_total", "topic", "tx", "result", "delivered"); n != 3 {
				s.Errorf("%s: 150 payments came in %v messages, want 3", a.host.Name(), n)
			}
			for _, p := range a.rec.Payments() {
				if p.Tx.ID() == many[1].Tx.ID() && len(p.Parents) != 1 {
					s.Errorf("%s: the parent's QC was lost", a.host.Name())
				}
			}
		}
	})
}

func mustRLP(v any) []byte {
	b, err := rlp.EncodeToBytes(v)
	if err != nil {
		panic(err)
	}
	return b
}

// The sink's error determines the verdict, through fastpay.Classify.
func TestGossipVerdictOfSink(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		v0 := s.start("v0", 0)
		v1 := s.start("v1", 1)
		client := s.start("c0", -1)
		s.ready(v0, v1, client)
		s.net.Partition([]string{"c0"}, []string{"v1"})
		answers := map[fastpay.ID]error{}
		v0.rec.JudgeBy(func(_ p2p.PeerID, v any) error { return answers[v.(fastpay.Payment).Tx.ID()] })
		txs := s.world.Payments(6)
		for i, err := range []error{nil, fastpay.ErrKnown, fastpay.ErrBusy, fastpay.Expired, errors.New("a fault"), fastpay.InvalidParentQC} {
			answers[txs[i].Tx.ID()] = err
		}
		publish := func(items ...fastpay.Payment) {
			s.Helper()
			const reached = 1 // PublishPayments would count v1 until its pings time out
			require.NoError(s, client.PublishRaw(s.Context(), s.world.Now.ID(), "tx", p2p.EncodePayload(fastpay.EncodePayments(items), reached)))
			time.Sleep(2 * roundTrip)
		}
		forwarded := func() int { return int(v1.count("allegro_gossip_messages_total", "result", "delivered")) }
		for i := 1; i < 5; i++ {
			publish(txs[i])
			if n := forwarded(); n != 0 {
				s.Fatalf("payment %d is forwarded", i)
			}
		}
		if n := v0.count("allegro_gossip_messages_total", "result", "ignored"); n != 4 {
			s.Errorf("%v messages are ignored, want 4", n)
		}
		publish(txs[1], txs[0], txs[3]) // one of them is new
		if n := forwarded(); n != 1 {
			s.Errorf("%d messages with a new payment are forwarded, want 1", n)
		}
		publish(txs[0], txs[5]) // one of them can never be valid
		if n := v0.count("allegro_gossip_messages_total", "result", "rejected"); n != 1 || forwarded() != 1 {
			s.Errorf("%v messages are rejected, %d forwarded, want 1 and 1", n, forwarded())
		}
	})
}

// A node's own messages are published even if its sink would report them as known.
func TestOwnMessagesAreNotValidated(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		all[0].rec.JudgeBy(func(p2p.PeerID, any) error { return fastpay.ErrKnown })
		require.NoError(s, all[0].PublishPayments(s.Context(), s.world.Now.ID(), s.world.Payments(1)))
		s.await(all[1], func() bool { return len(all[1].rec.Payments()) == 1 })
	})
}

func TestDuplicatesReachTheSinkOnce(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		all := s.startAll()
		client := s.start("c0", -1)
		s.ready(client)
		time.Sleep(2 * time.Second) // let the meshes form, so that peers forward
		var calls atomic.Int32
		all[0].rec.JudgeBy(func(p2p.PeerID, any) error { calls.Add(1); return nil })
		payment := s.world.Payments(1)
		for _, a := range []*testNode{client, all[1], client} {
			require.NoError(s, a.PublishPayments(s.Context(), s.world.Now.ID(), payment))
		}
		s.await(all[0], func() bool { return len(all[0].rec.Payments()) == 1 })
		time.Sleep(3 * time.Second)
		if n := calls.Load(); n != 1 {
			s.Errorf("the sink saw it %d times", n)
		}
		if n := all[0].count("allegro_gossip_messages_total", "result", "duplicate"); n == 0 {
			s.Error("no duplicate is counted")
		}
		if n := all[0].count("allegro_gossip_duplicate_delay_seconds", "topic", "tx"); n == 0 {
			s.Error("no duplicate's delay is observed")
		}
	})
}

// A panic in the sink loses the message but does not crash the node.
func TestPanicInSink(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		all[1].rec.JudgeBy(func(p2p.PeerID, any) error { panic("bug") })
		ctx, payments := s.Context(), s.world.Payments(2)
		require.NoError(s, all[0].PublishPayments(ctx, s.world.Now.ID(), payments[:1]))
		s.until("ignored", time.Second, func() bool { return all[1].count("allegro_gossip_messages_total", "result", "ignored") == 1 })
		all[1].rec.JudgeBy(nil)
		require.NoError(s, all[0].PublishPayments(ctx, s.world.Now.ID(), payments[1:]))
		s.await(all[1], func() bool { return len(all[1].rec.Payments()) == 1 })
	})
}

// After three forged vote batches, a peer's messages are ignored.
func TestRepeatedJunkIsGraylisted(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		evil, other := s.start("c0", -1), s.start("c1", -1)
		s.ready(evil, other)
		for i := range 3 {
			require.NoError(s, evil.PublishRaw(s.Context(), s.world.Now.ID(), "cert", []byte{0xc0, byte(i)}))
		}
		s.until("rejected", time.Second, func() bool { return v.count("allegro_gossip_messages_total", "result", "rejected") == 3 })
		payments := s.world.Payments(2)
		require.NoError(s, evil.PublishPayments(s.Context(), s.world.Now.ID(), payments[:1]))
		time.Sleep(5 * time.Second)
		if n := len(v.rec.Payments()); n != 0 {
			s.Errorf("%d payments of a graylisted peer get through", n)
		}
		require.NoError(s, other.PublishPayments(s.Context(), s.world.Now.ID(), payments[1:]))
		s.await(v, func() bool { return len(v.rec.Payments()) == 1 })
	})
}

// Repeated grafts are tolerated up to the number that restarts cause. Beyond that, the peer's messages are ignored.
func TestGraftFloodIsGraylisted(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		evil := s.start("c0", -1)
		s.ready(evil)
		topic := evil.Topics()[0].Name // tx
		stream, err := evil.OpenRaw(s.Context(), v.ID(), string(pubsub.GossipSubID_v11))
		require.NoError(s, err)
		send := func(rpc *pb.RPC) {
			data, err := proto.Marshal(rpc)
			require.NoError(s, err)
			if _, err := stream.Write(append(binary.AppendUvarint(nil, uint64(len(data))), data...)); err != nil {
				s.Fatal(err)
			}
		}
		payments := s.world.Payments(2)
		publish := func(p fastpay.Payment) {
			send(&pb.RPC{Publish: []*pb.Message{{Data: p2p.EncodePayload(fastpay.EncodePayments([]fastpay.Payment{p}), 0), Topic: &topic}}})
		}
		graft := &pb.RPC{Control: &pb.ControlMessage{Graft: []*pb.ControlGraft{{TopicID: &topic}}}}
		send(&pb.RPC{Control: &pb.ControlMessage{Prune: []*pb.ControlPrune{{TopicID: &topic}}}})
		for range 32 {
			send(graft)
		}
		publish(payments[0])
		s.await(v, func() bool { return len(v.rec.Payments()) == 1 })
		for range 32 {
			send(graft)
		}
		publish(payments[1])
		time.Sleep(5 * time.Second)
		if n := len(v.rec.Payments()); n != 1 {
			s.Errorf("%d payments of a peer that floods grafts get through, want the one before the flood", n)
		}
	})
}

// A node does not dial the peers named in a prune message, even if a validator sent it.
func TestPeerExchangeIsIgnored(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		all := s.startAll()
		stranger := s.start("c0", -1, func(c *p2p.Config) { c.Members = nil })
		require.NoError(s, stranger.Connect(s.Context(), all[1].host.Addr()))
		s.until("greeted", time.Second, func() bool { return all[1].peer(stranger.ID()).State == p2p.PeerReady })
		record := stranger.SignedRecord()
		stream, err := all[1].OpenRaw(s.Context(), all[0].ID(), string(pubsub.GossipSubID_v11))
		require.NoError(s, err)
		for _, topic := range all[1].Topics() {
			data, err := proto.Marshal(&pb.RPC{Control: &pb.ControlMessage{Prune: []*pb.ControlPrune{{
				TopicID: &topic.Name, Peers: []*pb.PeerInfo{{PeerID: []byte(stranger.ID()), SignedPeerRecord: record}},
			}}}})
			require.NoError(s, err)
			if _, err := stream.Write(append(binary.AppendUvarint(nil, uint64(len(data))), data...)); err != nil {
				s.Fatal(err)
			}
		}
		time.Sleep(5 * time.Second)
		if n := all[0].ConnCount(stranger.ID()); n != 0 {
			s.Error("a validator made another dial an unknown peer")
		}
	})
}

func TestPublishRefuses(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		if err := v.PublishPayments(s.Context(), s.world.Later.ID(), s.world.Payments(1)); !errors.Is(err, p2p.ErrNotJoined) {
			s.Errorf("publishing for a committee that is not joined: %v, want ErrNotJoined", err)
		}
		if err := v.PublishPayments(s.Context(), s.world.Now.ID(), nil); err != nil {
			s.Errorf("publishing nothing: %v", err)
		}
	})
}

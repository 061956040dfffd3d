package p2p_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/stretchr/testify/require"
)

// A peer that adds unknown fields to every message is served normally. An unknown kind of request gets its own reset
// code.
func TestPeerOfALaterVersion(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, _ := pair(s)
		w, ctx := s.world, s.Context()
		digest := w.Config(0).NetworkDigest
		later, err := p2ptest.NewRaw(s.net.Host("later"), digest, w.Now.ID())
		require.NoError(s, err)
		defer later.Close()
		require.NoError(s, later.Connect(ctx, v.host.Addr()))
		s.until("greeted", time.Second, func() bool { return v.peer(later.ID()).State == p2p.PeerReady })
		more := []any{"more", []any{"and more"}}
		ask := func(protocol string, fields ...any) []rlp.RawValue {
			s.Helper()
			answer, err := later.Request(ctx, v.ID(), protocol, mustRLP(append(fields, more...)))
			if err != nil {
				s.Fatalf("%s: %v", protocol, err)
			}
			var values []rlp.RawValue
			require.NoError(s, rlp.DecodeBytes(answer, &values))
			return values
		}

		parts := []any{[]any{"file", digest, "signed"}, []any{"vaults", common.Hash{1}}}
		if n := len(ask(helloProtocol, "v9", "archive", parts, w.Now.ID(), [][]byte{}, [32]byte{}, []string{"zstd"})); n != 8 {
			s.Errorf("hello is answered with %d fields", n)
		}
		tx := w.Tx(w.Now, 1, 0)
		item := []any{rlp.RawValue(tx.Encode()), []any{}, "an encrypted note"}
		answer, err := later.Request(ctx, v.ID(), submitProtocol, mustRLP([]any{item}))
		require.NoError(s, err)
		var results []struct {
			ID      fastpay.ID
			Certs   []rlp.RawValue
			Rejects []rlp.RawValue
		}
		if err := rlp.DecodeBytes(answer, &results); err != nil || len(results) != 1 || len(results[0].Certs) != 1 {
			s.Errorf("submit is answered with %+v, %v", results, err)
		}
		sync := func(kind uint64, limit uint64) []any {
			return []any{kind, []any{}, common.Hash{}, uint64(0), common.Address{}, []byte{}, limit, uint64(0), uint64(0), []any{}, []byte{}}
		}
		if n := len(ask(syncProtocol, sync(4, 1)...)); n != 5 {
			s.Errorf("sync is answered with %d fields", n)
		}
		_, err = later.Request(ctx, v.ID(), syncProtocol, mustRLP(append(sync(9, 1), more...)))
		var reset *network.StreamError
		if !errors.As(err, &reset) || reset.ErrorCode != 0xa001 {
			s.Errorf("a kind of a later version is answered with %v", err)
		}

		topic := fastpay.TopicPrefix(w.Now.ID())
		require.NoError(s, later.Publish(ctx, topic+"/vault", []byte("a topic of a later version")))
		require.NoError(s, later.Publish(ctx, topic+"/tx", mustRLP(append([]any{[]any{item}, uint64(1)}, more...))))
		s.await(v, func() bool { return len(v.rec.Payments()) == 1 && v.rec.Payments()[0].Tx.ID() == tx.ID() })
		if score := v.peer(later.ID()).Score; score < 0 {
			s.Errorf("its score is %v", score)
		}
	})
}

// The requester gets ErrUnknownKind instead of a protocol violation.
func TestKindThatThePeerDoesNotKnow(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, client := pair(s)
		v.AnswerRaw(syncProtocol, func(stream network.Stream) { _ = stream.ResetWithError(0xa001) })
		_, err := client.Sync(s.Context(), v.ID(), p2p.SyncRequest{Kind: p2p.SyncNames, Limit: 1})
		if !errors.Is(err, p2p.ErrUnknownKind) {
			s.Errorf("%v, want ErrUnknownKind", err)
		}
		if n := client.count("allegro_sync_requests_total", "kind", "names", "result", "unsupported"); n != 1 {
			s.Errorf("%v requests are counted", n)
		}
	})
}

// Names arrive as the responder returned them.
func TestSyncNames(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v, client := pair(s)
		want := []p2p.SyncName{{ID: fastpay.ID{1}, State: p2p.SyncCertified}, {ID: fastpay.ID{2}}}
		var asked p2p.SyncRequest
		v.rec.SyncBy(func(_ context.Context, _ p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
			asked = req
			return p2p.SyncResponse{Names: want, Next: []byte{1}, More: true}, nil
		})
		for _, req := range []p2p.SyncRequest{
			{Kind: p2p.SyncNames, Limit: p2p.MaxSyncNames, Accounts: []common.Address{{7}}},
			{Kind: p2p.SyncBucketNames, Limit: 2, Buckets: []uint8{3, 200}},
		} {
			got, err := client.Sync(s.Context(), v.ID(), req)
			if err != nil || len(got.Names) != 2 || got.Names[0] != want[0] || got.Names[1] != want[1] || !got.More {
				s.Errorf("%s: %+v, %v", req.Kind, got, err)
			}
			if asked.Kind != req.Kind || len(asked.Accounts) != len(req.Accounts) || string(asked.Buckets) != string(req.Buckets) {
				s.Errorf("the responder received %+v, want %+v", asked, req)
			}
		}
	})
}

// A peer that supports only version 1 is reported with the advice to upgrade it, and is banned temporarily.
func TestPeerOfAnOlderVersion(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		v := s.start("v0", 0)
		old := s.start("v1", 1)
		for _, protocol := range []string{helloProtocol, submitProtocol, syncProtocol, followProtocol} {
			old.AnswerRaw(protocol, nil)
		}
		old.AnswerRaw("/allegro/hello/1", hang)
		for _, a := range []*testNode{v, old} { // they may already be connected
			for _, b := range []*testNode{v, old} {
				_ = a.Disconnect(b.ID())
			}
		}
		s.until("found out", 30*time.Second, func() bool { return v.peer(old.ID()).State == p2p.PeerOutdated })
		if p := v.peer(old.ID()); p.Name != "v1" || p.Problem != "it supports only version 1 of the protocol: upgrade allegro/v0.0.0-test/validator" {
			s.Errorf("an older peer is %+v", p)
		}
		s.until("disconnected", time.Second, func() bool { return v.ConnCount(old.ID()) == 0 })
		if r := v.Readiness(s.world.Now.ID()); len(r.Missing) != 1 {
			s.Errorf("readiness is %+v", r)
		}
	})
}

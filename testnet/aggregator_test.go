package testnet_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// Without any direct input, the aggregator shows both payments of the scene with the height of each step and, after the
// next block, the lead of their QCs.
func TestBulletinShowsThatTheQCsCameFirst(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, nil)
		defer v.close(t)
		olivia := v.Peer("olivia")
		var early []replica.Record
		res, err := v.Play(ctx, func(e testnet.Event) {
			if e.Kind == testnet.EventVerified {
				time.Sleep(time.Second)
				early = records(t, olivia, archive.Filter{Stage: fastpay.StageCertified})
			}
		})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		require.Len(t, early, 2)
		for _, rec := range early {
			_, known := rec.Timeline.Lead()
			require.False(t, known, "the lead is unknown before the next block")
		}
		waitArchived(t, ctx, olivia, res.Hops[1].ID, fastpay.StageFinalized)
		for _, hop := range res.Hops {
			rec := waitArchived(t, ctx, olivia, hop.ID, fastpay.StageFinalized)
			var kinds []replica.EventKind
			for _, e := range rec.Timeline.Events {
				kinds = append(kinds, e.Kind)
				if e.Kind.Holds(fastpay.StageCertified) {
					require.Equal(t, res.Edge, e.Height, "%s", e.Kind)
				} else {
					require.Greater(t, e.Height, res.Edge, "%s", e.Kind)
				}
			}
			require.Equal(t, []replica.EventKind{"first_seen", "vote", "vote", "certified", "included", "finalized"}, kinds)
			lead, known := rec.Timeline.Lead()
			require.True(t, known)
			require.Positive(t, lead)
			require.Equal(t, hop.ChainTx, rec.Outcome.TxHash)
		}

		board := bulletinOf(t, v, olivia)
		doc, known, err := board.Payment(res.Hops[1].ID)
		require.NoError(t, err)
		require.True(t, known)
		require.Equal(t, "FINALIZED", *doc.Stage)
		require.Equal(t, []string{"dave", "edgar"}, doc.Signers)
		require.Len(t, doc.Timeline, 6)
		require.Equal(t, []string{res.Hops[0].ID.Hex()}, doc.Parents)
		page, err := board.Payments(httpapi.Filter{Limit: 1})
		require.NoError(t, err)
		require.Len(t, page.Payments, 1)
		require.Equal(t, res.Hops[1].ID.Hex(), page.Payments[0].TxID)
		require.NotZero(t, page.Next)
		certificates, err := board.Certificates(res.Hops[0].ID)
		require.NoError(t, err)
		require.Len(t, certificates, 2)
		held, err := board.QC(res.Hops[0].ID)
		require.NoError(t, err)
		require.Equal(t, res.Hops[0].ID, held.Tx().ID())
		changed, upTo, err := board.Since(0, 10)
		require.NoError(t, err)
		require.Len(t, changed, 2)
		require.Equal(t, board.Version(), upTo)
		_, known, err = board.Payment(fastpay.ID{1})
		require.NoError(t, err)
		require.False(t, known)
	})
}

// The aggregator loses power at a random moment of the scene. After the restart it shows the same records with the same
// times, and catches up from any peer.
func TestAggregatorKeepsDisplayedPayments(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, ctx context.Context, seed uint64) {
		v := startReady(t, ctx, seed, nil)
		defer v.close(t)
		random := rand.New(rand.NewPCG(seed, 3))
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		t1 := pay(t, ctx, alice, bob, 10)
		time.Sleep(time.Duration(random.IntN(200_000)) * time.Microsecond)
		shown := records(t, v.Peer("olivia"), archive.Filter{})
		disk := v.crash(t, "olivia")

		requireStage(t, ctx, bob, t1, fastpay.StageCertified)
		t2 := pay(t, ctx, bob, carol, 10)
		if seed%2 == 0 {
			requireStage(t, ctx, carol, t2, fastpay.StageFinalized)
		}
		time.Sleep(time.Second)
		v.restart(t, "olivia", disk)
		olivia := v.Peer("olivia")
		for _, rec := range shown {
			again := waitArchived(t, ctx, olivia, rec.Tx.ID(), rec.Stage)
			require.Subset(t, again.Timeline.Events, rec.Timeline.Events)
		}
		for _, id := range []fastpay.ID{t1, t2} {
			rec := waitRecord(t, ctx, olivia, id, "it is final and has both votes", func(r replica.Record) bool {
				return r.Stage == fastpay.StageFinalized && len(r.Certificates) == 2
			})
			if lead, known := rec.Timeline.Lead(); known {
				require.Greater(t, rec.Outcome.BlockNumber, rec.Timeline.HeightAtQC, "it reports a lead of %s", lead)
			}
		}
	})
}

// records returns an aggregator's records.
func records(t *testing.T, p *testnet.Peer, f archive.Filter) []replica.Record {
	t.Helper()
	f.Limit = 100
	page, err := p.Aggregator.Archive().Records(f)
	require.NoError(t, err)
	require.Zero(t, page.Next)
	return page.Records
}

// waitArchived waits until an aggregator's record of a payment has reached a stage.
func waitArchived(t *testing.T, ctx context.Context, p *testnet.Peer, id fastpay.ID, want fastpay.Stage) replica.Record {
	t.Helper()
	return waitRecord(t, ctx, p, id, "its stage is "+string(want), func(r replica.Record) bool { return r.Stage.Rank() >= want.Rank() })
}

// waitRecord waits until an aggregator's record of a payment satisfies done.
func waitRecord(t *testing.T, ctx context.Context, p *testnet.Peer, id fastpay.ID, what string, done func(replica.Record) bool) replica.Record {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		changed := p.Aggregator.Archive().Changed()
		rec, known, err := p.Aggregator.Archive().Record(id)
		require.NoError(t, err)
		if known && done(rec) {
			return rec
		}
		select {
		case <-changed:
		case <-ctx.Done():
			require.Fail(t, "not shown", "%s shows %s in stage %q with %d votes, want that %s", p.Name, id, rec.Stage, len(rec.Certificates), what)
		}
	}
}

func bulletinOf(t *testing.T, v *virtual, p *testnet.Peer) *aggregator.Bulletin {
	t.Helper()
	return aggregator.NewBulletin(p.Aggregator.Archive(), document.NewDescriber(v.File(), v.rules(t), p.Node, p.Replica))
}

package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// Limits on sync requests. They protect against peers that do not respond or that send endless pages.
const (
	// maxJoined limits the peers that wait for a catch-up. Repair covers those that do not fit.
	maxJoined = 64
	// maxNonValidators limits concurrent catch-ups with peers that are not validators, because anyone can run such a
	// peer. Validators are not limited.
	maxNonValidators = 4
	// nonValidatorTimeout limits one catch-up with such a peer.
	nonValidatorTimeout = time.Minute
	// maxPages limits the pages of one query. That is a million payments, which only an aggregator can exceed.
	maxPages = 4096
	// maxLanePages is the same for one lane, and covers far more slots than can be pending.
	maxLanePages = 16
	// maxParallel limits the peers that receive the same request concurrently.
	maxParallel = 8
	// maxBuckets limits the differing buckets that one repair fetches. Each repair starts at a random bucket, so
	// buckets that never agree cannot hide the others.
	maxBuckets = 16
	// repairInterval is the time between digest comparisons. It is about how long recovery takes when both gossip and
	// targeted requests have failed.
	repairInterval = 5 * time.Second
	repairTimeout  = 30 * time.Second
	// fetchTimeout limits the request for one page, which may be large.
	fetchTimeout = 10 * time.Second
	// lookupTimeout limits a request for a few payments, so that a slow peer causes only a short delay.
	lookupTimeout = 3 * time.Second
	// rateWait is the pause after a peer has rate-limited a request.
	rateWait = time.Second
	// hedgeDelay is how long to wait for a slow peer if others can answer instead.
	hedgeDelay = 300 * time.Millisecond
	// missingDelay gives gossip time to deliver a payment whose vote arrived first, if this node is in a mesh for
	// payments. It is also the minimum time between scans for missing payments.
	missingDelay = 50 * time.Millisecond
)

// Reasons for a sync request, as metric labels.
const (
	kindJoin    = "join"
	kindWanted  = "wanted"
	kindRepair  = "repair"
	kindLane    = "lane"
	kindIDs     = "ids"
	kindAccount = "account"
)

// Run runs the replica's background work until ctx ends. It catches up with new peers, fetches payments that votes
// refer to, compares digests with peers, saves the Board, and reads lanes from the chain.
func (r *Replica) Run(ctx context.Context, network Node) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.runJoined(ctx, network) })
	g.Go(func() error { return r.runMissing(ctx, network) })
	g.Go(func() error { return r.runRepair(ctx, network, true) })
	g.Go(func() error { return r.runRepair(ctx, network, false) })
	g.Go(func() error { return r.runSaver(ctx) })
	g.Go(func() error { return r.runCompletions(ctx, network) })
	if r.chain != nil {
		g.Go(func() error { return r.runQuestions(ctx) })
		g.Go(func() error { return r.searcher.Run(ctx, r.logFailedRead) })
	}
	return g.Wait()
}

func (r *Replica) sync(ctx context.Context, network Network, peer p2p.PeerInfo, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	return network.Sync(ctx, peer.ID, req)
}

// fetch sends one request and adds the response to the Board.
func (r *Replica) fetch(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	resp, err := r.sync(ctx, network, peer, req)
	if errors.Is(err, p2p.ErrRateLimited) && wake.Sleep(ctx, rateWait) == nil {
		resp, err = r.sync(ctx, network, peer, req) // a wallet with 65,536 accounts sends 128 requests in a row
	}
	if err != nil {
		r.metrics.fetches.WithLabelValues(kind, "error").Inc()
		return resp, err
	}
	r.metrics.fetches.WithLabelValues(kind, "ok").Inc()
	fresh := 0
	var received []*fastpay.Tx
	err = r.Update(func(b *fastpay.Board) {
		for _, item := range resp.Items {
			_, known := b.Tx(item.Tx.ID())
			if addItem(b, peer, item) {
				fresh++
			}
			_, held := b.Tx(item.Tx.ID())
			if held && !known && !b.Proved(item.Tx.ID()) {
				received = append(received, item.Tx)
			}
		}
	})
	r.metrics.recovered.WithLabelValues(kind).Add(float64(fresh))
	if r.cfg.OnPayment != nil {
		for _, tx := range received {
			r.cfg.OnPayment(ctx, tx)
		}
	}
	return resp, err
}

// addItem adds a payment with its votes, and reports whether anything was new.
func addItem(b *fastpay.Board, peer p2p.PeerInfo, item p2p.SyncItem) bool {
	if b.Forgotten(item.Tx) {
		return false
	}
	fresh := false
	committee, ok := b.Rules().Committee(item.Tx.CommitteeID())
	if ok {
		if qc := fastpay.NewQC(committee, item.Tx, item.Certificates); qc != nil {
			fresh = b.AddQC(qc) == nil
		}
	}
	fresh = b.AddTx(item.Tx) == nil || fresh
	if _, held := b.Tx(item.Tx.ID()); !held {
		return fresh // the Board is too full for an uncertified payment
	}
	for _, cert := range item.Certificates {
		fresh = b.AddCertificate(cert) == nil || fresh
	}
	if !ok {
		return fresh
	}
	if signer, member := committee.Index(peer.Member); member {
		for _, reject := range item.Rejects {
			b.NoteReject(item.Tx.ID(), signer, reject)
		}
	}
	return fresh
}

// idsPerRequest returns the number of payments that always fit into one response.
func (r *Replica) idsPerRequest() int {
	members := 0
	for _, c := range r.cfg.Rules.Committees() {
		members = max(members, c.Len())
	}
	return p2p.MaxSyncIDs(members)
}

func (r *Replica) fetchIDs(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, ids []fastpay.ID) error {
	for part := range slices.Chunk(ids, r.idsPerRequest()) {
		if _, err := r.fetch(ctx, network, peer, kind, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: part}); err != nil {
			return err
		}
	}
	return nil
}

func (r *Replica) fetchLane(ctx context.Context, network Network, peer p2p.PeerInfo, lane common.Hash, from uint64) error {
	req := p2p.SyncRequest{Kind: p2p.SyncLane, Lane: lane, FromSeq: from, Limit: p2p.MaxSyncItems}
	for range maxLanePages {
		resp, err := r.fetch(ctx, network, peer, kindLane, req)
		if err != nil || !resp.More || len(resp.Items) == 0 {
			return err
		}
		// The response may contain only some payments of the last slot.
		req.FromSeq = max(resp.Items[len(resp.Items)-1].Tx.Seq(), req.FromSeq+1)
	}
	return nil
}

func greetedValidators(network Network) []p2p.PeerInfo {
	return slices.DeleteFunc(Greeted(network), func(p p2p.PeerInfo) bool { return p.Member == nil })
}

// parallel calls f with 0 to n-1, at most maxParallel at a time, and returns the results in that order.
func parallel[T any](n int, f func(i int) T) []T {
	results := make([]T, n)
	running := make(chan struct{}, maxParallel)
	var g sync.WaitGroup
	for i := range n {
		running <- struct{}{}
		g.Go(func() {
			results[i] = f(i)
			<-running
		})
	}
	g.Wait()
	return results
}

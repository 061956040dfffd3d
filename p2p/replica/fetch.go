package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// Bounds of what a Replica asks for, and of how long it waits for a peer that
// does not answer, or never comes to an end.
const (
	// maxJoined is the number of new peers waiting to be caught up with. One that
	// does not fit is reached by the next repair.
	maxJoined = 64
	// maxStrangers is the number of peers that are no members and are caught up
	// with at once: anybody can be one. Members are always caught up with.
	maxNonValidators = 4
	// strangerTimeout is how long catching up with one of those may take.
	nonValidatorTimeout = time.Minute
	// maxPages bounds the pages of one answer: a million payments, more than a
	// peer keeps that is no aggregator.
	maxPages = 4096
	// maxLanePages is the same for one lane: far more slots than can be pending.
	maxLanePages = 16
	// maxAsked is the number of peers asked the same at once.
	maxParallel = 8
	// maxBuckets is the number of differing buckets that one repair fetches. Each
	// repair begins elsewhere, so that buckets that never agree hide no others.
	maxBuckets = 16
	// repairInterval is the time between two comparisons with a peer. What gossip
	// and the targeted requests lost is back after about this long.
	repairInterval = 5 * time.Second
	// repairTimeout bounds one comparison.
	repairTimeout = 30 * time.Second
	// fetchTimeout bounds one request for a page, which may be large.
	fetchTimeout = 10 * time.Second
	// askTimeout bounds one request for a few payments: who is slower holds up
	// nobody else for longer.
	lookupTimeout = 3 * time.Second
	// rateWait is how long a peer is left alone that was asked too often.
	rateWait = time.Second
	// hedgeDelay is how long one peer is waited for before the next one is asked
	// too.
	hedgeDelay = 300 * time.Millisecond
	// wantDelay lets the payment that a vote names arrive by gossip first, where a
	// neighbour forwards payments, and is the least time between two looks at what is wanted.
	missingDelay = 50 * time.Millisecond
)

// Why sync was asked, as metrics name it.
const (
	kindJoin    = "join"
	kindWanted  = "wanted"
	kindRepair  = "repair"
	kindLane    = "lane"
	kindIDs     = "ids"
	kindAccount = "account"
)

// Run catches up with every new peer, asks for payments that votes name, compares
// with a peer now and then, and answers the Board's questions about the chain,
// until ctx ends.
func (r *Replica) Run(ctx context.Context, network Node) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.runJoined(ctx, network) })
	g.Go(func() error { return r.runMissing(ctx, network) })
	g.Go(func() error { return r.runRepair(ctx, network) })
	g.Go(func() error { return r.runSaver(ctx) })
	g.Go(func() error { return r.runCompletions(ctx, network) })
	if r.chain != nil {
		g.Go(func() error { return r.runQuestions(ctx) })
	}
	return g.Wait()
}

// fetchNamed asks for names until there are no more, and then for those payments that are
// lacking here. It returns where it ended.
func (r *Replica) fetchNamed(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, req p2p.SyncRequest) (cursor []byte, err error) {
	for range maxPages {
		resp, err := r.fetch(ctx, network, peer, kind, req)
		if err != nil {
			return nil, err
		}
		if err := r.fetchIDs(ctx, network, peer, kind, r.outdated(resp.Names)); err != nil {
			return nil, err
		}
		if !resp.More || bytes.Equal(resp.Next, req.Cursor) {
			return resp.Next, nil
		}
		req.Cursor = resp.Next
	}
	return nil, fmt.Errorf("peer %s exceeded the limit on sync pages", peer.ID)
}

// lacking returns the payments of which the peer that named them holds more than this one. A
// validator also looks for votes of its own that it does not know: its store may have been
// rolled back.
func (r *Replica) outdated(names []p2p.SyncName) (ids []fastpay.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		item, held := r.board.Item(name.ID)
		switch {
		case !held && name.State&p2p.SyncFinal != 0 && r.board.Full():
			// It was let go of, or would be.
		case !held, name.State&p2p.SyncCertified != 0 && !item.Proved():
			ids = append(ids, name.ID)
		case name.State&p2p.SyncFinal == 0 && !item.Final() && !r.votedFor(item):
			ids = append(ids, name.ID)
		}
	}
	return ids
}

// votedFor reports whether this peer's vote for a payment is held, or it has none to give.
func (r *Replica) votedFor(i fastpay.Item) bool {
	if r.cfg.VoteKey == nil {
		return true
	}
	self, member := i.Committee().Index(r.cfg.VoteKey)
	return !member || i.Voted(self)
}

func (r *Replica) sync(ctx context.Context, network Network, peer p2p.PeerInfo, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	return network.Sync(ctx, peer.ID, req)
}

// fetch makes one request and adds what it brings to the Board.
func (r *Replica) fetch(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	resp, err := r.sync(ctx, network, peer, req)
	if errors.Is(err, p2p.ErrRateLimited) && wake.Sleep(ctx, rateWait) == nil {
		resp, err = r.sync(ctx, network, peer, req) // a wallet of 65,536 accounts asks 128 times in a row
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

// addItem adds a payment with its votes, and reports whether any of it is new.
func addItem(b *fastpay.Board, peer p2p.PeerInfo, item p2p.SyncItem) bool {
	fresh := false
	committee, ok := b.Rules().Committee(item.Tx.CommitteeID())
	if ok {
		if qc := fastpay.NewQC(committee, item.Tx, item.Certificates); qc != nil {
			fresh = b.AddQC(qc) == nil
		}
	}
	fresh = b.AddTx(item.Tx) == nil || fresh
	if _, held := b.Tx(item.Tx.ID()); !held {
		return fresh // no room for an uncertified payment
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

// ask asks one peer for payments.
func (r *Replica) fetchIDs(ctx context.Context, network Network, peer p2p.PeerInfo, kind string, ids []fastpay.ID) error {
	for part := range slices.Chunk(ids, p2p.MaxSyncItems) {
		if _, err := r.fetch(ctx, network, peer, kind, p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: part}); err != nil {
			return err
		}
	}
	return nil
}

// Refresh asks every connected validator for what it holds of payments, whatever
// is known here: a payer or payee that waits for a quorum does not rely on gossip.
func (r *Replica) Refresh(ctx context.Context, network Network, ids []fastpay.ID) error {
	return eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		return r.fetchIDs(ctx, network, peer, kindIDs, ids)
	})
}

// FetchLane asks every connected validator for a lane from a slot on.
func (r *Replica) FetchLane(ctx context.Context, network Network, lane common.Hash, from uint64) error {
	return eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		req := p2p.SyncRequest{Kind: p2p.SyncLane, Lane: lane, FromSeq: from, Limit: p2p.MaxSyncItems}
		for range maxLanePages {
			resp, err := r.fetch(ctx, network, peer, kindLane, req)
			if err != nil || !resp.More || len(resp.Items) == 0 {
				return err
			}
			// The last slot may have been cut.
			req.FromSeq = max(resp.Items[len(resp.Items)-1].Tx.Seq(), req.FromSeq+1)
		}
		return nil
	})
}

// FetchAccount asks every connected validator for the newest payments from and to an
// account: a wallet that lacks funds may only lack the news of a payment.
func (r *Replica) FetchAccount(ctx context.Context, network Network, account common.Address) error {
	return eachValidator(ctx, network, func(ctx context.Context, peer p2p.PeerInfo) error {
		req := p2p.SyncRequest{Kind: p2p.SyncAccount, Account: account, Limit: p2p.MaxSyncItems}
		_, err := r.fetch(ctx, network, peer, kindAccount, req)
		return err
	})
}

// eachMember asks all connected validators, and returns when all have answered,
// failed or run out of time.
func eachValidator(ctx context.Context, network Network, ask func(ctx context.Context, peer p2p.PeerInfo) error) error {
	peers := Greeted(network)
	errs := make([]error, len(peers))
	var g errgroup.Group
	g.SetLimit(maxParallel)
	for i, peer := range peers {
		if peer.Member == nil {
			break // members come first
		}
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
			defer cancel()
			errs[i] = ask(ctx, peer)
			return nil
		})
	}
	_ = g.Wait() // the errors are in errs
	return errors.Join(errs...)
}

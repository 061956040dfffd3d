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

// PeerEvent tells the Replica who comes and goes; see [p2p.Node.OnPeer].
func (r *Replica) PeerEvent(e p2p.PeerEvent) {
	r.trackPeer(e)
	if e.Joined {
		r.catchUpSoon(e.Peer)
	}
}

// catchUpSoon has a peer asked for what is new there.
func (r *Replica) catchUpSoon(peer p2p.PeerInfo) {
	select {
	case r.joined <- peer:
	default:
		r.syncEnded(peer, false)
	}
}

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

// runJoined takes everything that a new peer has. Gossip before its connection
// is lost to this peer otherwise. A peer that never comes to an end keeps nobody
// else waiting.
func (r *Replica) runJoined(ctx context.Context, network Network) error {
	var g errgroup.Group
	busy := make(map[p2p.PeerID]bool)          // true for strangers
	again := make(map[p2p.PeerID]p2p.PeerInfo) // those that have more to tell, or are back, by the time they are done
	type end struct {
		peer p2p.PeerInfo
		all  bool
	}
	done := make(chan end)
	nonValidators := 0
	for {
		select {
		case <-ctx.Done():
			_ = g.Wait() // they return nothing
			return ctx.Err()
		case e := <-done:
			if busy[e.peer.ID] {
				nonValidators--
			}
			delete(busy, e.peer.ID)
			if peer, more := again[e.peer.ID]; more {
				delete(again, e.peer.ID)
				r.catchUpSoon(peer)
			} else {
				r.syncEnded(e.peer, e.all)
			}
		case peer := <-r.joined:
			nonValidator := peer.Member == nil
			if _, running := busy[peer.ID]; running {
				again[peer.ID] = peer
				continue
			}
			if nonValidator && nonValidators == maxNonValidators {
				r.syncEnded(peer, false) // the next repair gets it
				continue
			}
			busy[peer.ID] = nonValidator
			if nonValidator {
				nonValidators++
			}
			g.Go(func() error {
				e := end{peer, r.catchUpJoined(ctx, network, peer)}
				select {
				case done <- e:
				case <-ctx.Done():
				}
				return nil
			})
		}
	}
}

// catchUpJoined catches up with a new peer, with a stranger for a limited time, and reports whether it
// has.
func (r *Replica) catchUpJoined(ctx context.Context, network Network, peer p2p.PeerInfo) bool {
	if peer.Member == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, nonValidatorTimeout)
		defer cancel()
	}
	err := r.CatchUp(ctx, network, peer)
	if err != nil && ctx.Err() == nil {
		logger.Debugw("catching up", "peer", peer.ID, "error", err)
	}
	return err == nil
}

// CatchUp takes everything of a peer that this one lacks: what has changed there since the
// last time, or since the beginning of its run.
func (r *Replica) CatchUp(ctx context.Context, network Network, peer p2p.PeerInfo) error {
	if r.cfg.VoteKey != nil && peer.Role == p2p.RoleClient {
		return r.fetchOpen(ctx, network, peer)
	}
	watched := r.watched()
	from, before := r.resumePoint(peer.ID, watched)
	asks := slices.Collect(slices.Chunk(watched[:before], p2p.MaxSyncAccounts))
	if len(watched) == 0 {
		asks = [][]common.Address{nil} // everybody's
	}
	again := len(asks)
	asks = slices.AppendSeq(asks, slices.Chunk(watched[before:], p2p.MaxSyncAccounts))
	req := p2p.SyncRequest{Kind: p2p.SyncNames, Limit: p2p.MaxSyncNames}
	var upTo []byte
	for i, accounts := range asks {
		req.Accounts, req.Cursor = accounts, nil
		if i < again {
			req.Cursor = from
		}
		end, err := r.fetchNamed(ctx, network, peer, kindJoin, req)
		if err != nil {
			return err
		}
		if i == 0 {
			upTo = end // the others were asked later
		}
	}
	if from == nil && r.fresh && len(watched) > 0 && peer.Role == p2p.RoleAggregator {
		if err := r.fetchHistory(ctx, network, peer, watched); err != nil {
			return err
		}
	}
	r.cursors.set(peer.ID, cursor{At: upTo, Scope: r.scopeHash(watched), accounts: len(watched)})
	r.caughtUp(peer.ID, len(watched))
	return nil
}

// fetchOpen takes what a wallet holds that no finalized block has decided. Of the rest it
// has nothing that a validator needs, and it may be much.
func (r *Replica) fetchOpen(ctx context.Context, network Network, peer p2p.PeerInfo) error {
	req := p2p.SyncRequest{Kind: p2p.SyncBucketNames, Limit: p2p.MaxSyncNames}
	for i := range fastpay.Buckets {
		req.Buckets = append(req.Buckets, uint8(i))
	}
	_, err := r.fetchNamed(ctx, network, peer, kindJoin, req)
	return err
}

// fetchPast takes all that an aggregator has ever seen of accounts: a wallet that begins with
// their keys alone has its past from there.
func (r *Replica) fetchHistory(ctx context.Context, network Network, peer p2p.PeerInfo, accounts []common.Address) error {
	for _, account := range accounts {
		req := p2p.SyncRequest{Kind: p2p.SyncAccount, Account: account, Limit: p2p.MaxSyncItems}
		for range maxPages {
			resp, err := r.fetch(ctx, network, peer, kindAccount, req)
			if err != nil {
				return err
			}
			if !resp.More || bytes.Equal(resp.Next, req.Cursor) {
				break
			}
			req.Cursor = resp.Next
		}
	}
	return nil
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

// runWanted asks for payments that votes name and gossip did not bring. In a network
// with many clients most are in nobody's mesh: members flood their votes to all, and
// payments come to those clients like this, or by an IHAVE of some later heartbeat.
func (r *Replica) runMissing(ctx context.Context, network Node) error {
	var g errgroup.Group
	defer func() { _ = g.Wait() }() // errands return nothing
	var lastScan time.Time
	var again <-chan time.Time
	for {
		gossiped := false // gossip may bring what is wanted
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-again:
		case <-r.missingAdded:
			gossiped = network.Forwarded()
		}
		wait := missingDelay
		if !gossiped {
			wait -= time.Since(lastScan)
		}
		if err := wake.Sleep(ctx, wait); err != nil {
			return err
		}
		lastScan = time.Now()
		requests, later := r.takeMissing()
		if again = nil; later {
			again = time.After(hedgeDelay)
		}
		for _, e := range requests {
			g.Go(func() error {
				found, err := r.fetchMissing(ctx, network, e)
				if err != nil && ctx.Err() == nil {
					logger.Debugw("fetching payments that votes refer to", "payments", len(e.ids), "error", err)
				}
				r.mu.Lock()
				more := r.missing.done(e, found, r.cfg.Now())
				r.mu.Unlock()
				if more {
					r.missingAdded.Notify()
				}
				return nil
			})
		}
	}
}

// takeWanted returns the requests to make now, and whether others are to follow.
func (r *Replica) takeMissing() (requests []fetchRequest, later bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	requests, overQuota, later := r.missing.take(r.cfg.Now(), func(id fastpay.ID) bool {
		_, held := r.board.Tx(id)
		return held
	})
	r.metrics.overQuota.Add(float64(overQuota))
	return requests, later
}

// fetchWanted asks the connected peers for the payments that a member voted for, the next
// one when one has answered or is slow, until all are known, and reports whether they are.
// The member is the first: it holds what it voted for.
func (r *Replica) fetchMissing(ctx context.Context, network Network, e fetchRequest) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	ids, peers := e.ids, Greeted(network)
	if i := slices.IndexFunc(peers, e.isVoter); i > 0 {
		peers[0], peers[i] = peers[i], peers[0]
	}
	answers := make(chan error, len(peers))
	var g errgroup.Group
	defer func() {
		cancel()
		_ = g.Wait() // they tell on answers
	}()
	var errs []error
	for open := 0; ; {
		if ids = r.unknown(ids); len(ids) == 0 {
			return true, nil
		}
		var hedge <-chan time.Time
		if len(peers) > 0 {
			peer, ask := peers[0], ids
			peers = peers[1:]
			g.Go(func() error {
				ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
				defer cancel()
				answers <- r.fetchIDs(ctx, network, peer, kindWanted, ask)
				return nil
			})
			open++
			hedge = time.After(hedgeDelay)
		}
		if open == 0 {
			return false, errors.Join(errs...)
		}
		select {
		case err := <-answers:
			open--
			errs = append(errs, err)
		case <-hedge:
		}
	}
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

// unknown returns the payments that are not held.
func (r *Replica) unknown(ids []fastpay.ID) []fastpay.ID {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []fastpay.ID
	for _, id := range ids {
		if _, held := r.board.Tx(id); !held {
			out = append(out, id)
		}
	}
	return out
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

// runRepair compares digests with one peer after another.
func (r *Replica) runRepair(ctx context.Context, network Network) error {
	for turn := 0; ; turn++ {
		wait := repairInterval + time.Duration(r.cfg.Jitter()*float64(repairInterval)/5)
		if err := wake.Sleep(ctx, wait); err != nil {
			return err
		}
		peers := Greeted(network)
		if len(peers) == 0 || len(r.watched()) > 0 {
			continue // of its own accounts a wallet is told
		}
		if err := r.repair(ctx, network, peers[turn%len(peers)]); err != nil && ctx.Err() == nil {
			logger.Debugw("repair", "error", err)
		}
	}
}

// repair fetches what is lacking in the buckets in which a peer's evidence differs.
func (r *Replica) repair(ctx context.Context, network Network, peer p2p.PeerInfo) error {
	ctx, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	resp, err := r.fetch(ctx, network, peer, kindRepair, p2p.SyncRequest{Kind: p2p.SyncDigests})
	if err != nil {
		return err
	}
	r.mu.Lock()
	own := r.board.Digests()
	r.mu.Unlock()
	var differ []uint8
	first := int(r.cfg.Jitter() * fastpay.Buckets)
	for n := range resp.Digests {
		i := (first + n) % fastpay.Buckets
		if theirs := resp.Digests[i]; theirs == own[i] || theirs == (common.Hash{}) {
			continue // equal, or nothing to be had
		}
		if differ = append(differ, uint8(i)); len(differ) == maxBuckets {
			break
		}
	}
	if len(differ) == 0 {
		return nil
	}
	slices.Sort(differ)
	_, err = r.fetchNamed(ctx, network, peer, kindRepair, p2p.SyncRequest{Kind: p2p.SyncBucketNames, Buckets: differ, Limit: p2p.MaxSyncNames})
	return err
}

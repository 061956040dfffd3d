package replica

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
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

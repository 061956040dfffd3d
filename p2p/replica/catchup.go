package replica

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// PeerEvent handles a peer that joins or leaves. Register it with [p2p.Node.OnPeer].
func (r *Replica) PeerEvent(e p2p.PeerEvent) {
	r.trackPeer(e)
	if e.Joined {
		r.catchUpSoon(e.Peer)
	}
}

// catchUpSoon schedules a catch-up with a peer.
func (r *Replica) catchUpSoon(peer p2p.PeerInfo) {
	select {
	case r.joined <- peer:
	default:
		r.syncEnded(peer, false)
	}
}

// runJoined catches up with each new peer, to recover the gossip from before the connection. Catch-ups run
// concurrently, so a peer that sends endless pages blocks no other.
func (r *Replica) runJoined(ctx context.Context, network Network) error {
	var g sync.WaitGroup
	busy := make(map[p2p.PeerID]bool)          // the value is true for non-validators
	again := make(map[p2p.PeerID]p2p.PeerInfo) // peers that need another catch-up when the current one ends
	type end struct {
		peer p2p.PeerInfo
		all  bool
	}
	done := make(chan end)
	nonValidators := 0
	for {
		select {
		case <-ctx.Done():
			g.Wait()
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
				r.syncEnded(peer, false) // repair covers it
				continue
			}
			busy[peer.ID] = nonValidator
			if nonValidator {
				nonValidators++
			}
			g.Go(func() {
				e := end{peer, r.catchUpJoined(ctx, network, peer)}
				select {
				case done <- e:
				case <-ctx.Done():
				}
			})
		}
	}
}

// catchUpJoined catches up with a new peer and reports whether that succeeded. Non-validators have a time limit.
func (r *Replica) catchUpJoined(ctx context.Context, network Network, peer p2p.PeerInfo) bool {
	if peer.Member == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, nonValidatorTimeout)
		defer cancel()
	}
	err := r.prepare(ctx, peer)
	if err == nil {
		err = r.CatchUp(ctx, network, peer)
	}
	if err != nil && ctx.Err() == nil {
		logger.Debugw("catching up", "peer", peer.ID, "error", err)
	}
	return err == nil
}

// CatchUp fetches the payments and votes that a peer has and this replica lacks. It covers the peer's changes since the
// last catch-up, or since the peer started.
func (r *Replica) CatchUp(ctx context.Context, network Network, peer p2p.PeerInfo) error {
	if r.cfg.VoteKey != nil && peer.Role == p2p.RoleClient {
		return r.fetchOpen(ctx, network, peer)
	}
	watched := r.watched()
	scope := r.scopeHash(watched) // taken first, because responses omit the payments of a committee that arrives later
	from, before := r.resumePoint(peer.ID, watched)
	asks := slices.Collect(slices.Chunk(watched[:before], p2p.MaxSyncAccounts))
	if len(watched) == 0 {
		asks = [][]common.Address{nil} // all accounts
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
			upTo = end // the earliest cursor is safe for all requests
		}
	}
	if from == nil && r.fresh && len(watched) > 0 && peer.Role == p2p.RoleAggregator {
		if err := r.fetchHistory(ctx, network, peer, watched); err != nil {
			return err
		}
	}
	r.cursors.set(peer.ID, cursor{At: upTo, Scope: scope, accounts: len(watched)})
	r.caughtUp(peer.ID, len(watched))
	return nil
}

// fetchOpen fetches a wallet's payments that are not final. A validator does not need the final ones, and there may be
// many.
func (r *Replica) fetchOpen(ctx context.Context, network Network, peer p2p.PeerInfo) error {
	req := p2p.SyncRequest{Kind: p2p.SyncBucketNames, Limit: p2p.MaxSyncNames}
	for i := range fastpay.Buckets {
		req.Buckets = append(req.Buckets, uint8(i))
	}
	_, err := r.fetchNamed(ctx, network, peer, kindJoin, req)
	return err
}

// fetchHistory fetches the accounts' full history from an aggregator. A wallet that is restored from its keys gets its
// history this way.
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

// strangerRounds is the number of intervals between comparisons with other peers while a validator is connected.
const strangerRounds = 6

// runRepair periodically compares digests with a peer of one kind, taking those peers in turn. Validators have their own
// loop, so that neither many wallets nor a slow stranger can delay the comparisons that matter.
func (r *Replica) runRepair(ctx context.Context, network Network, validators bool) error {
	var waiting unproved
	for round, turn := 1, 0; ; round++ {
		wait := repairInterval + time.Duration(r.jitter()*float64(repairInterval)/5)
		if err := wake.Sleep(ctx, wait); err != nil {
			return err
		}
		peers := Greeted(network)
		if !validators && len(peers) > 0 && peers[0].Member != nil && round%strangerRounds != 0 {
			continue
		}
		peers = slices.DeleteFunc(peers, func(p p2p.PeerInfo) bool { return (p.Member != nil) != validators })
		if len(peers) == 0 || len(r.watched()) > 0 {
			continue // a wallet receives its updates by subscription
		}
		peer := peers[turn%len(peers)]
		err := r.repair(ctx, network, peer)
		if validators {
			err = errors.Join(err, r.repairArchive(ctx, network, peer))
		}
		if validators && r.cfg.VoteKey != nil {
			ids, dropped := waiting.next(r.Read)
			r.metrics.unrepaired.Add(float64(dropped))
			err = errors.Join(err, r.fetchIDs(ctx, network, peer, kindRepair, ids))
		}
		if err != nil && ctx.Err() == nil {
			logger.Debugw("repair", "error", err)
		}
		turn++
	}
}

// jitter calls Config.Jitter, which need not be safe for concurrent use.
func (r *Replica) jitter() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cfg.Jitter()
}

// repair fetches missing data from the buckets whose digests differ from a peer's.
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
	first := int(r.jitter() * fastpay.Buckets)
	for n := range resp.Digests {
		i := (first + n) % fastpay.Buckets
		if theirs := resp.Digests[i]; theirs == own[i] || theirs == (common.Hash{}) {
			continue // equal, or empty at the peer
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

package replica

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// cursorSize is the length of a cursor: Config.Boot and a version of the Board.
const cursorSize = 16

// Submit implements [p2p.Responder] for a peer that is not a validator. It rejects every payment.
func (r *Replica) Submit(_ context.Context, _ p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult {
	results := make([]p2p.SubmitResult, len(items))
	for i, item := range items {
		err := fmt.Errorf("%w: this peer is not a validator", fastpay.TemporaryUnavailable)
		results[i] = p2p.SubmitResult{ID: item.Tx.ID(), Reject: fastpay.RejectOf(err)}
	}
	return results
}

// Sync implements [p2p.Responder] from the Board. It works from the start, even while a validator may not sign yet.
func (r *Replica) Sync(ctx context.Context, _ p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	switch req.Kind {
	case p2p.SyncSince:
		return r.syncSince(ctx, req)
	case p2p.SyncNames:
		return r.syncNames(req), nil
	case p2p.SyncBucketNames:
		return r.syncBuckets(req), nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var ids []fastpay.ID
	more := false
	switch req.Kind {
	case p2p.SyncIDs:
		ids = req.IDs
	case p2p.SyncLane:
		ids = r.board.LaneFrom(req.Lane, req.FromSeq, req.Limit+1)
		if more = len(ids) > req.Limit; more {
			ids = ids[:req.Limit]
		}
	case p2p.SyncAccount:
		return r.page(r.board.Account(req.Account, r.board.Len()), req), nil
	case p2p.SyncBucket:
		return r.page(r.board.Bucket(req.Bucket), req), nil
	case p2p.SyncDigests:
		digests := r.board.Digests()
		return p2p.SyncResponse{Digests: append([]common.Hash(nil), digests[:]...)}, nil
	}
	items := r.items(ids)
	n := p2p.FitSync(items)
	return p2p.SyncResponse{Items: items[:n], More: req.Kind == p2p.SyncLane && (more || n < len(items))}, nil
}

// page returns the part of a list that starts at a numeric cursor.
func (r *Replica) page(ids []fastpay.ID, req p2p.SyncRequest) p2p.SyncResponse {
	from := uint64(0)
	if len(req.Cursor) == 8 {
		from = binary.BigEndian.Uint64(req.Cursor)
	}
	from = min(from, uint64(len(ids)))
	ids = ids[from:]
	more := len(ids) > req.Limit
	if more {
		ids = ids[:req.Limit]
	}
	items := r.items(ids)
	n := p2p.FitSync(items)
	return p2p.SyncResponse{
		Items: items[:n],
		More:  more || n < len(items),
		Next:  binary.BigEndian.AppendUint64(nil, from+uint64(n)),
	}
}

// version returns the Board version in a cursor from this run, or 0 for any other cursor.
func (r *Replica) version(cursor []byte) uint64 {
	if len(cursor) == cursorSize && [8]byte(cursor[:8]) == r.cfg.Boot {
		return binary.BigEndian.Uint64(cursor[8:])
	}
	return 0
}

func (r *Replica) cursorAt(version uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte(nil), r.cfg.Boot[:]...), version)
}

// syncNames lists the payments that changed after a cursor, for some accounts or for all.
func (r *Replica) syncNames(req p2p.SyncRequest) p2p.SyncResponse {
	asked := make(map[common.Address]bool, len(req.Accounts))
	for _, a := range req.Accounts {
		asked[a] = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var resp p2p.SyncResponse
	upTo := r.board.Version()
	r.board.ChangesUntil(r.version(req.Cursor), func(i fastpay.Item) bool {
		if len(asked) > 0 && !asked[i.Tx().Sender()] && !asked[i.Tx().Recipient()] {
			return true
		}
		if len(resp.Names) == req.Limit {
			resp.More = true
			return false
		}
		resp.Names, upTo = append(resp.Names, nameOf(i)), i.Version()
		return true
	})
	if !resp.More {
		upTo = r.board.Version()
	}
	resp.Next = r.cursorAt(upTo)
	return resp
}

func nameOf(i fastpay.Item) p2p.SyncName {
	name := p2p.SyncName{ID: i.ID()}
	if i.Proved() {
		name.State |= p2p.SyncCertified
	}
	if i.Final() {
		name.State |= p2p.SyncFinal
	}
	return name
}

// syncBuckets lists the payments in the requested buckets that are not final.
func (r *Replica) syncBuckets(req p2p.SyncRequest) p2p.SyncResponse {
	var asked [fastpay.Buckets]bool
	for _, b := range req.Buckets {
		asked[b] = true
	}
	from := uint64(0)
	if len(req.Cursor) == 8 {
		from = binary.BigEndian.Uint64(req.Cursor)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var resp p2p.SyncResponse
	n := uint64(0)
	r.board.Live(func(i fastpay.Item) bool {
		if !asked[i.Tx().LaneID()[0]] {
			return true
		}
		if n++; n <= from {
			return true
		}
		if len(resp.Names) == req.Limit {
			resp.More = true
			return false
		}
		resp.Names = append(resp.Names, nameOf(i))
		return true
	})
	resp.Next = binary.BigEndian.AppendUint64(nil, from+uint64(len(resp.Names)))
	return resp
}

// syncSince returns the payments that changed after a cursor. It waits up to req.Wait for a change.
func (r *Replica) syncSince(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	var deadline <-chan time.Time
	if req.Wait > 0 {
		timer := time.NewTimer(req.Wait)
		defer timer.Stop()
		deadline = timer.C
	}
	for {
		resp, changed := r.changesSince(req)
		if len(resp.Items) > 0 || deadline == nil {
			return resp, nil
		}
		select {
		case <-changed:
		case <-deadline:
			return resp, nil
		case <-ctx.Done():
			return p2p.SyncResponse{}, ctx.Err()
		}
	}
}

func (r *Replica) changesSince(req p2p.SyncRequest) (p2p.SyncResponse, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	version := r.version(req.Cursor)
	ids, upTo := r.board.Since(version, req.Limit)
	items := r.items(ids)
	if n := p2p.FitSync(items); n < len(items) {
		items = items[:n]
		_, upTo = r.board.Since(version, n)
	}
	return p2p.SyncResponse{
		Items: items,
		More:  len(items) > 0 && upTo < r.board.Version(),
		Next:  r.cursorAt(upTo),
	}, r.changed.Next()
}

// items returns the sync items of payments. It omits unknown ids and drafts.
func (r *Replica) items(ids []fastpay.ID) []p2p.SyncItem {
	items := make([]p2p.SyncItem, 0, len(ids))
	for _, id := range ids {
		tx, ok := r.board.Tx(id)
		if !ok || slices.Contains(r.drafts, id) {
			continue
		}
		items = append(items, p2p.SyncItem{
			Tx:           tx,
			Certificates: r.board.Certificates(id),
			Rejects:      r.ownRefusal(tx),
			Stage:        r.board.Stage(id),
		})
	}
	return items
}

// ownRefusal returns this validator's permanent rejection of a payment, if any. Temporary rejections go only to the
// submitter. Other validators' rejections are never served, because they are unsigned.
func (r *Replica) ownRefusal(tx *fastpay.Tx) []fastpay.Reject {
	c, ok := r.board.Rules().Committee(tx.CommitteeID())
	if !ok {
		return nil
	}
	self, member := c.Index(r.cfg.VoteKey)
	if !member {
		return nil
	}
	reject, refused := r.board.Rejects(tx.ID())[self]
	if _, voted := r.board.Certificate(tx.ID(), self); voted || !refused || reject.Retryable {
		return nil
	}
	return []fastpay.Reject{reject}
}

package replica

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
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

// Sync implements [p2p.Responder] from the Board. It works from the start, even while a validator may not sign yet. The
// time for which it locks the Board is proportional to the response.
func (r *Replica) Sync(ctx context.Context, _ p2p.PeerID, req p2p.SyncRequest) (resp p2p.SyncResponse, err error) {
	switch req.Kind {
	case p2p.SyncSince:
		return r.syncSince(ctx, req)
	case p2p.SyncDigests:
		r.Read(func(b *fastpay.Board) { resp.Digests = new(b.Digests())[:] })
	case p2p.SyncNames, p2p.SyncBucketNames:
		r.Read(func(*fastpay.Board) {
			r.names = r.names[:0]
			resp.More, resp.Next = r.page(&req, func(_ uint64, i fastpay.Item) { r.names = append(r.names, nameOf(i)) })
			resp.Names = append(resp.Names, r.names...)
		})
	default:
		resp = r.syncItems(&req)
	}
	return resp, nil
}

// syncItems answers a request for payments. It builds their certificates without the lock.
func (r *Replica) syncItems(req *p2p.SyncRequest) (resp p2p.SyncResponse) {
	var positions []uint64
	var certificates []func() ([]*fastpay.Certificate, int)
	r.Read(func(*fastpay.Board) {
		resp.More, resp.Next = r.page(req, func(position uint64, i fastpay.Item) {
			if !slices.Contains(r.drafts, i.ID()) {
				resp.Items = append(resp.Items, p2p.SyncItem{Tx: i.Tx(), Rejects: r.ownRefusal(i), Stage: i.Stage()})
				positions, certificates = append(positions, position), append(certificates, i.DeferCertificates())
			}
		})
	})
	for i, build := range certificates {
		built, leaves := build()
		resp.Items[i].Certificates, resp.Leaves = built, resp.Leaves+leaves
	}
	if n := p2p.FitSync(resp.Items); n < len(resp.Items) {
		resp.Items, resp.More, resp.Next = resp.Items[:n], true, r.cursorAt(positions[max(n-1, 0)])
	}
	if req.Kind == p2p.SyncIDs || req.Kind == p2p.SyncLane {
		resp.More, resp.Next = resp.More && req.Kind == p2p.SyncLane, nil
	}
	return resp
}

// page visits the payments that a request selects, with their positions, up to its limit. The caller holds mu.
func (r *Replica) page(req *p2p.SyncRequest, visit func(uint64, fastpay.Item)) (more bool, next []byte) {
	left, last := max(req.Limit, len(req.IDs)), uint64(0)
	for position, i := range r.selected(req) {
		if left--; left < 0 {
			return true, r.cursorAt(last)
		}
		visit(position, i)
		last = position
	}
	if req.Kind == p2p.SyncAccount {
		return false, r.cursorAt(1) // it descends
	}
	return false, r.cursorAt(r.board.Version())
}

// selected yields the payments after a request's cursor, with their positions. The caller holds mu.
func (r *Replica) selected(req *p2p.SyncRequest) iter.Seq2[uint64, fastpay.Item] {
	ids, position := req.IDs, r.version(req.Cursor)
	switch req.Kind {
	case p2p.SyncSince, p2p.SyncNames:
		return r.board.ChangesOf(req.Accounts, position)
	case p2p.SyncBucket:
		return r.board.OpenIn([]byte{req.Bucket}, position)
	case p2p.SyncBucketNames:
		return r.board.OpenIn(req.Buckets, position)
	case p2p.SyncLane:
		ids = r.board.LaneFrom(req.Lane, req.FromSeq, req.Limit+1)
	case p2p.SyncAccount:
		ids = r.board.AccountUpTo(req.Account, cmp.Or(position, math.MaxUint64)-1, req.Limit+1)
	}
	return func(yield func(uint64, fastpay.Item) bool) {
		for _, id := range ids {
			if i, held := r.board.Item(id); held && !yield(i.Version(), i) {
				return
			}
		}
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

// syncSince returns the payments that changed after a cursor. It waits up to req.Wait for a change.
func (r *Replica) syncSince(ctx context.Context, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	var deadline <-chan time.Time
	if req.Wait > 0 {
		timer := time.NewTimer(req.Wait)
		defer timer.Stop()
		deadline = timer.C
	}
	for {
		changed := r.Changed()
		resp := r.syncItems(&req)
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

// ownRefusal returns this validator's permanent rejection of a payment, if any. Temporary rejections go only to the
// submitter. Other validators' rejections are never served, because they are unsigned.
func (r *Replica) ownRefusal(i fastpay.Item) []fastpay.Reject {
	self, member := i.Committee().Index(r.cfg.VoteKey)
	reject, refused := i.Rejects()[self]
	if !member || !refused || reject.Retryable || i.Voted(self) {
		return nil
	}
	return []fastpay.Reject{reject}
}

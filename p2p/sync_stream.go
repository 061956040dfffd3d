package p2p

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// Sync sends a sync request to a connected peer. The response contains only verified payments and certificates that
// match the request; SyncResponse.Dropped counts the others. The error wraps one of the request errors (such as
// [ErrNotConnected]) or the context's error.
func (n *Node) Sync(ctx context.Context, from PeerID, req SyncRequest) (SyncResponse, error) {
	resp, err := n.sync(ctx, from, &req)
	n.metrics.syncSent.WithLabelValues(req.Kind.String(), wire.CallResult(err)).Inc()
	if err != nil {
		return SyncResponse{}, fmt.Errorf("syncing %s: %w", req.Kind, err)
	}
	n.metrics.syncItems.WithLabelValues(req.Kind.String()).Add(float64(len(resp.Items)))
	n.metrics.syncDropped.Add(float64(resp.Dropped))
	n.budgets.Fetch.Charge(from, resp.Dropped*quota.CostRefusal+len(resp.Names))
	for i := range resp.Items {
		if len(resp.Items[i].Certificates) == 0 {
			n.budgets.Fetch.Charge(from, quota.CostRefusal)
		}
		n.subscribers.flushEarly(resp.Items[i].Tx)
	}
	return resp, nil
}

func (n *Node) sync(ctx context.Context, from PeerID, req *SyncRequest) (SyncResponse, error) {
	if err := req.check(); err != nil {
		return SyncResponse{}, err
	}
	if !n.budgets.Fetch.Allow(from, 0) {
		return SyncResponse{}, fmt.Errorf("%s has sent too many payments without votes: %w", from, ErrRateLimited)
	}
	data, err := wire.Sync.Call(ctx, n.host, from, n.cfg.Limits.SyncTimeout+req.Wait, req.encode())
	if err != nil {
		return SyncResponse{}, err
	}
	resp, err := decodeSyncResponse(n.verify, data, req)
	if err != nil {
		return SyncResponse{}, fmt.Errorf("%s: %w: %w", from, ErrBadAnswer, err)
	}
	return resp, nil
}

func (n *Node) syncService() *wire.Service {
	return &wire.Service{
		Protocol: wire.Sync, Limiter: n.limiter("sync", n.cfg.Limits.SyncRate), Timeout: n.cfg.Limits.SyncTimeout,
		Accept: func(from PeerID, request []byte) (wire.Job, error) {
			req, err := decodeSyncRequest(request)
			if err != nil {
				return wire.Job{}, err
			}
			return wire.Job{Kind: req.Kind.String(), Wait: req.Wait, Answer: func(ctx context.Context) ([]byte, error) {
				return n.answerSync(ctx, from, req)
			}}, nil
		},
		Count: func(kind, result string) { n.metrics.syncServed.WithLabelValues(kind, result).Inc() },
	}
}

func (n *Node) answerSync(ctx context.Context, from PeerID, req SyncRequest) ([]byte, error) {
	// The deposit keeps concurrent requests from all starting before any has been charged.
	deposit := max(req.maxItems()*5*quota.CostItem, req.Limit/namesPerCost)
	if err := n.budgets.Sync.Wait(ctx, from, deposit+len(req.IDs)+len(req.Accounts)); err != nil {
		return nil, err
	}
	resp, err := n.cfg.Responder.Sync(ctx, from, req)
	n.budgets.Sync.Charge(from, resp.cost()-deposit)
	if err != nil {
		return nil, err
	}
	if req.Kind == SyncDigests && len(resp.Digests) != SyncBuckets {
		return nil, fmt.Errorf("sync responder returned %d digests, expected %d", len(resp.Digests), SyncBuckets)
	}
	return resp.encode()
}

// namesPerCost is the number of names that cost one unit.
const namesPerCost = 4

// cost estimates the work of building a response.
func (r *SyncResponse) cost() int {
	cost := len(r.Names)/namesPerCost + r.Leaves
	for _, item := range r.Items {
		cost += quota.CostItem * (1 + len(item.Certificates))
	}
	return cost
}

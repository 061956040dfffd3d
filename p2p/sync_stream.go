package p2p

import (
	"context"
	"fmt"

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
	for i := range resp.Items {
		n.subscribers.flushEarly(resp.Items[i].Tx)
	}
	return resp, nil
}

func (n *Node) sync(ctx context.Context, from PeerID, req *SyncRequest) (SyncResponse, error) {
	if err := req.check(); err != nil {
		return SyncResponse{}, err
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
		Protocol: wire.Sync, Limiter: n.cfg.Limits.SyncRate.limiter(), Timeout: n.cfg.Limits.SyncTimeout,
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
	resp, err := n.cfg.Responder.Sync(ctx, from, req)
	if err != nil {
		return nil, err
	}
	if req.Kind == SyncDigests && len(resp.Digests) != SyncBuckets {
		return nil, fmt.Errorf("sync responder returned %d digests, expected %d", len(resp.Digests), SyncBuckets)
	}
	return resp.encode()
}

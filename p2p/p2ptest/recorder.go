package p2ptest

import (
	"context"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
)

// Recorder is a [p2p.Sink] and [p2p.Responder] that records the values that it receives, and returns [fastpay.ErrKnown]
// for duplicates. Its filter and its responses can be changed at any time. It is safe for concurrent use.
type Recorder struct {
	mu     sync.Mutex
	filter func(from p2p.PeerID, v any) error
	submit SubmitFunc
	sync   SyncFunc

	seen     map[string]bool
	payments []fastpay.Payment
	batches  []*fastpay.Batch
	heads    []*fastpay.Head
	evidence []*fastpay.Evidence
	changed  wake.Broadcast
}

var (
	_ p2p.Sink       = (*Recorder)(nil)
	_ p2p.Responder  = (*Recorder)(nil)
	_ fastpay.Memory = (*Recorder)(nil)
)

// SubmitFunc has the signature of Submit in [p2p.Responder].
type SubmitFunc func(ctx context.Context, from p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult

// SyncFunc has the signature of Sync in [p2p.Responder].
type SyncFunc func(ctx context.Context, from p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error)

// JudgeBy sets a filter that gossip must pass before it is recorded; nil accepts everything. v is a fastpay.Payment,
// *fastpay.Batch, *fastpay.Head or *fastpay.Evidence.
func (r *Recorder) JudgeBy(f func(from p2p.PeerID, v any) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.filter = f
}

// SubmitBy sets the handler of submit requests. With nil, every payment is rejected as TEMPORARY_UNAVAILABLE.
func (r *Recorder) SubmitBy(f SubmitFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.submit = f
}

// SyncBy sets the handler of sync requests. With nil, responses are empty.
func (r *Recorder) SyncBy(f SyncFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sync = f
}

// GossipPayment records a payment.
func (r *Recorder) GossipPayment(from p2p.PeerID, p fastpay.Payment) error {
	return r.record(from, p, "tx"+string(p.Tx.Encode()), func() { r.payments = append(r.payments, p) })
}

// GossipBatch records a vote batch.
func (r *Recorder) GossipBatch(from p2p.PeerID, b *fastpay.Batch) error {
	return r.record(from, b, "cert"+string(b.Encode()), func() { r.batches = append(r.batches, b) })
}

// GossipHead records a Head.
func (r *Recorder) GossipHead(from p2p.PeerID, h *fastpay.Head) error {
	return r.record(from, h, "head"+string(h.Encode()), func() { r.heads = append(r.heads, h) })
}

// GossipEvidence records a proof of equivocation.
func (r *Recorder) GossipEvidence(from p2p.PeerID, e *fastpay.Evidence) error {
	return r.record(from, e, "evidence"+string(e.Encode()), func() { r.evidence = append(r.evidence, e) })
}

// record filters a value, and adds it and wakes waiters if it is new.
func (r *Recorder) record(from p2p.PeerID, v any, key string, add func()) error {
	r.mu.Lock()
	filter := r.filter
	r.mu.Unlock()
	if filter != nil {
		if err := filter(from, v); err != nil {
			return err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen[key] {
		return fastpay.ErrKnown
	}
	if r.seen == nil {
		r.seen = make(map[string]bool)
	}
	r.seen[key] = true
	add()
	r.changed.Notify()
	return nil
}

// Tx implements [fastpay.Memory] with the recorded payments.
func (r *Recorder) Tx(id fastpay.ID) (*fastpay.Tx, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.payments {
		if p.Tx.ID() == id {
			return p.Tx, true
		}
	}
	return nil, false
}

// Submit implements [p2p.Responder].
func (r *Recorder) Submit(ctx context.Context, from p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult {
	r.mu.Lock()
	answer := r.submit
	r.mu.Unlock()
	if answer != nil {
		return answer(ctx, from, items)
	}
	results := make([]p2p.SubmitResult, len(items))
	for i := range items {
		results[i].Reject = fastpay.RejectOf(fastpay.TemporaryUnavailable)
	}
	return results
}

// Sync implements [p2p.Responder].
func (r *Recorder) Sync(ctx context.Context, from p2p.PeerID, req p2p.SyncRequest) (p2p.SyncResponse, error) {
	r.mu.Lock()
	answer := r.sync
	r.mu.Unlock()
	if answer != nil {
		return answer(ctx, from, req)
	}
	resp := p2p.SyncResponse{}
	if req.Kind == p2p.SyncDigests {
		resp.Digests = make([]fastpay.ID, p2p.SyncBuckets)
	}
	return resp, nil
}

// Payments returns the recorded payments in order of arrival.
func (r *Recorder) Payments() []fastpay.Payment {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]fastpay.Payment(nil), r.payments...)
}

// Batches returns the recorded vote batches in order of arrival.
func (r *Recorder) Batches() []*fastpay.Batch {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*fastpay.Batch(nil), r.batches...)
}

// Heads returns the recorded Heads in order of arrival.
func (r *Recorder) Heads() []*fastpay.Head {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*fastpay.Head(nil), r.heads...)
}

// Evidence returns the recorded proofs in order of arrival.
func (r *Recorder) Evidence() []*fastpay.Evidence {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*fastpay.Evidence(nil), r.evidence...)
}

// Await blocks until done returns true or ctx ends. It calls done after each arrival.
func (r *Recorder) Await(ctx context.Context, done func() bool) error {
	for {
		changed := r.changed.Next()
		if done() {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

//go:build e2e

package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

// bareQueue exceeds the payments in flight, so that no send to a barePeer's channel blocks.
const bareQueue = 1 << 14

// barePeer is a validator or wallet of a [bareNetwork].
type barePeer struct {
	p2ptest.Recorder // handles the messages that a bare network never sends

	net    *bareNetwork
	node   *p2p.Node
	store  *replica.Store
	writes atomic.Uint64
	shards [64]struct {
		sync.Mutex
		records map[fastpay.ID]*bareRecord
	}

	unsynced chan *fastpay.Tx
	voted    chan fastpay.ID  // a validator's votes that it has yet to gossip
	received chan *bareRecord // a wallet's incoming payments with all votes
	pending  atomic.Int64     // a wallet's sent payments without a QC
}

type bareRecord struct {
	tx        *fastpay.Tx
	votes     []bareVote
	certified chan struct{} // nil except at the payer
}

type bareVote struct {
	ballot interface {
		Certificate(int) *fastpay.Certificate
	}
	index int
}

// update calls f with a payment's record, which it creates if necessary.
func (p *barePeer) update(id fastpay.ID, f func(*bareRecord)) {
	shard := &p.shards[int(id[0])%len(p.shards)]
	shard.Lock()
	defer shard.Unlock()
	r := shard.records[id]
	if r == nil {
		r = &bareRecord{votes: make([]bareVote, 0, p.net.committee.Len())}
		shard.records[id] = r
	}
	f(r)
}

func (p *barePeer) Tx(id fastpay.ID) (tx *fastpay.Tx, held bool) {
	p.update(id, func(r *bareRecord) { tx = r.tx })
	return tx, tx != nil
}

func (p *barePeer) GossipPayments(_ p2p.PeerID, payments []fastpay.Payment) []error {
	for _, payment := range payments {
		p.update(payment.Tx.ID(), func(r *bareRecord) { r.tx = payment.Tx })
		p.unsynced <- payment.Tx
	}
	return make([]error, len(payments))
}

func (p *barePeer) GossipBatch(_ p2p.PeerID, batch *fastpay.Batch) error {
	for i, id := range batch.IDs() {
		p.update(id, func(r *bareRecord) { r.votes = append(r.votes, bareVote{batch, i}) })
	}
	return nil
}

func (p *barePeer) News(_ p2p.PeerInfo, news p2p.News) {
	if news.Begins {
		p.net.subscribed <- struct{}{}
	}
	for _, tx := range news.Payments {
		p.update(tx.ID(), func(r *bareRecord) { r.tx = tx })
	}
	for _, excerpt := range news.Votes {
		for i, id := range excerpt.IDs() {
			p.update(id, func(r *bareRecord) {
				switch r.votes = append(r.votes, bareVote{excerpt, i}); {
				case r.certified != nil && len(r.votes) == int(p.net.committee.Quorum()):
					close(r.certified)
				case r.certified == nil && len(r.votes) == p.net.committee.Len():
					p.received <- r
				}
			})
		}
	}
}

// inBatches passes all waiting items to handle, until that fails or ctx ends.
func inBatches[T any](ctx context.Context, items <-chan T, handle func([]T) error) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case first := <-items:
			if err := handle(appendWaiting([]T{first}, items)); err != nil {
				return err
			}
		}
	}
}

func appendWaiting[T any](batch []T, items <-chan T) []T {
	for len(items) > 0 && len(batch) < fastpay.MaxBatch {
		batch = append(batch, <-items)
	}
	return batch
}

// persist syncs a batch to disk as a single value.
func (p *barePeer) persist(value []byte) error {
	return p.store.Put(map[string][]byte{string(binary.BigEndian.AppendUint64(nil, p.writes.Add(1))): value}, true)
}

// vote syncs and signs every payment, and sends the votes to payers and payees.
func (p *barePeer) vote(ctx context.Context, signer int) error {
	var value []byte
	var lag wake.Lag
	return inBatches(ctx, p.unsynced, func(txs []*fastpay.Tx) error {
		start, ids := time.Now(), make([]fastpay.ID, len(txs))
		value = value[:0]
		for i, tx := range txs {
			ids[i], value = tx.ID(), tx.AppendTo(value)
		}
		if err := p.persist(value); err != nil {
			return err
		}
		batch, err := p.sign(signer, ids)
		if err != nil {
			return err
		}
		p.node.Tell(batch, txs)
		p.net.batches.Add(1)
		for _, id := range ids {
			p.voted <- id
		}
		due := start.Add(lag.Stretch(time.Duration(min(math.Sqrt(float64(len(ids))), 16) * float64(p.net.pace))))
		if len(ids) == 1 || time.Now().After(due) {
			return nil
		}
		defer lag.Observe(due)
		return wake.Sleep(ctx, time.Until(due))
	})
}

func (p *barePeer) sign(signer int, ids []fastpay.ID) (*fastpay.Batch, error) {
	slices.SortFunc(ids, fastpay.ID.Cmp)
	return fastpay.SignBatch(p.net.committee, signer, ids, p.net.voteKeys[signer])
}

// gossip publishes the votes for the other validators, at most ten times a second.
func (p *barePeer) gossip(ctx context.Context, signer int) error {
	return inBatches(ctx, p.voted, func(ids []fastpay.ID) error {
		if err := wake.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
		batch, err := p.sign(signer, appendWaiting(ids, p.voted))
		if err != nil {
			return err
		}
		return p.node.PublishBatch(ctx, batch)
	})
}

// send syncs and publishes a wallet's payments.
func (p *barePeer) send(ctx context.Context) error {
	var value []byte
	var lag wake.Lag
	return inBatches(ctx, p.unsynced, func(txs []*fastpay.Tx) error {
		txs = p.gather(txs, &lag)
		payments := make([]fastpay.Payment, len(txs))
		value = value[:0]
		for i, tx := range txs {
			payments[i].Tx, value = tx, tx.AppendTo(value)
		}
		if err := p.persist(value); err != nil {
			return err
		}
		p.pending.Add(int64(len(txs)))
		return p.node.PublishPayments(ctx, p.net.committee.ID(), payments)
	})
}

// gather waits briefly until a batch has half as many payments as are pending, like a real wallet.
func (p *barePeer) gather(txs []*fastpay.Tx, lag *wake.Lag) []*fastpay.Tx {
	due := time.Now().Add(lag.Stretch(4 * p.net.pace))
	timeout := time.After(time.Until(due))
	for enough := int(p.pending.Load()) / 2; len(txs) < enough; {
		select {
		case tx := <-p.unsynced:
			txs = append(txs, tx)
		case <-timeout:
			lag.Observe(due)
			enough = 0
		}
	}
	return appendWaiting(txs, p.unsynced)
}

// receive syncs the QCs of a wallet's incoming payments, and then delivers them as JSON.
func (p *barePeer) receive(ctx context.Context) error {
	var value, text []byte
	committee := p.net.committee
	return inBatches(ctx, p.received, func(records []*bareRecord) (err error) {
		qcs := make([][]byte, len(records))
		value = value[:0]
		for i, r := range records {
			certificates := make([]*fastpay.Certificate, committee.Quorum())
			for j := range certificates {
				certificates[j] = r.votes[j].ballot.Certificate(r.votes[j].index)
			}
			qcs[i] = fastpay.NewQC(committee, r.tx, certificates).Encode()
			value = append(value, qcs[i]...)
		}
		if err := p.persist(value); err != nil {
			return err
		}
		for i, r := range records {
			if text, err = committee.AppendQCFile(text[:0], qcs[i]); err != nil {
				return err
			}
			p.net.deliver(r.tx.ID(), bytes.Clone(text))
		}
		return nil
	})
}

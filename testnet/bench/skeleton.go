package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/link"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// skeleton is the minimal implementation of durable certification. The payer signs a payment, journals it and sends it
// over one stream to each validator. A validator checks the signature, journals the payment and signs a vote. The payer
// verifies votes until it has a quorum. There is no gossip, state or payee.
type skeleton struct {
	party    *signers
	journals []*journal   // the payer's, then the validators'
	hosts    []*link.Host // in the same order
	routes   []*route     // by signer index
	readers  sync.WaitGroup

	mu   sync.Mutex // keeps the order of requests the same on all routes
	next uint64
}

// route is a stream to a validator.
type route struct {
	stream  *link.Stream
	pending chan *request // in the order of the responses
}

// request is a payment in flight.
type request struct {
	id   fastpay.ID
	done chan struct{} // closed when there is a quorum

	mu     sync.Mutex // guards weight
	weight uint64
}

// maxPending bounds the payments in flight.
const maxPending = 1024

func newSkeleton(ctx context.Context, p *signers, dir string, roundTrip time.Duration) (_ *skeleton, err error) {
	s := &skeleton{party: p}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("skeleton: %w", err), s.close())
		}
	}()
	payer, err := s.add(dir, "payer", roundTrip, func([]byte) ([]byte, error) { return nil, errors.New("the payer accepts no requests") })
	if err != nil {
		return nil, err
	}
	for i := range p.voteKeys {
		member := &skeletonMember{party: p, signer: i}
		host, err := s.add(dir, fmt.Sprintf("validator-%d", i+1), roundTrip, member.vote)
		if err != nil {
			return nil, err
		}
		member.votes = s.journals[i+1]
		stream, err := payer.Dial(ctx, host)
		if err != nil {
			return nil, err
		}
		r := &route{stream, make(chan *request, maxPending)}
		s.routes = append(s.routes, r)
		s.readers.Go(func() { s.read(i, r) })
	}
	return s, nil
}

// add creates a host with its journal.
func (s *skeleton) add(dir, name string, roundTrip time.Duration, answer func([]byte) ([]byte, error)) (*link.Host, error) {
	j, err := newJournal(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	s.journals = append(s.journals, j)
	h, err := link.NewHost(roundTrip, answer)
	if err != nil {
		return nil, err
	}
	s.hosts = append(s.hosts, h)
	return h, nil
}

// skeletonMember is a validator.
type skeletonMember struct {
	party  *signers
	signer int
	votes  *journal
}

// vote answers a payment with a signature.
func (m *skeletonMember) vote(raw []byte) ([]byte, error) {
	tx, err := m.party.rules.ParseTx(raw)
	if err != nil {
		return nil, err
	}
	id := tx.ID()
	if err := m.votes.append(id[:], raw); err != nil {
		return nil, err
	}
	return m.party.vote(m.signer, id)
}

// pay makes one payment and returns once it has a quorum.
func (s *skeleton) pay(ctx context.Context) error {
	q, err := s.send()
	if err != nil {
		return fmt.Errorf("skeleton: %w", err)
	}
	select {
	case <-q.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *skeleton) send() (*request, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tx, err := s.party.rules.SignTx(s.party.envelope(s.next), s.party.payer)
	if err != nil {
		return nil, err
	}
	s.next++
	raw, q := tx.Encode(), &request{id: tx.ID(), done: make(chan struct{})}
	if err := s.journals[0].append(q.id[:], raw); err != nil {
		return nil, err
	}
	for _, r := range s.routes {
		r.pending <- q
		if err := r.stream.Send(raw); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// read checks a validator's votes.
func (s *skeleton) read(signer int, r *route) {
	for {
		signature, err := r.stream.Receive()
		if err != nil {
			return // the stream is closed, or the validator did not vote
		}
		(<-r.pending).take(s.party.committee, signer, signature)
	}
}

// take counts a valid vote, unless there is a quorum already.
func (q *request) take(c *fastpay.Committee, signer int, signature []byte) {
	select {
	case <-q.done:
		return
	default:
	}
	if _, err := fastpay.NewBatch(c, signer, []fastpay.ID{q.id}, signature); err != nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	before := q.weight
	q.weight += c.Weight(signer)
	if before < c.Quorum() && q.weight >= c.Quorum() {
		close(q.done)
	}
}

func (s *skeleton) close() error {
	var errs []error
	for _, h := range s.hosts {
		errs = append(errs, h.Close())
	}
	s.readers.Wait()
	for _, j := range s.journals {
		errs = append(errs, j.Close())
	}
	return errors.Join(errs...)
}

// journal is an append-only file that syncs each record.
type journal struct{ vfs.File }

func newJournal(path string) (*journal, error) {
	f, err := vfs.Default.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return &journal{f}, nil
}

// append returns once a record is on disk.
func (j *journal) append(key, value []byte) error {
	if _, err := j.Write(append(key, value...)); err != nil {
		return err
	}
	return j.SyncData()
}

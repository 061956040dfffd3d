package settle

import (
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// maxFailed is the number of expired or conflicted payments whose attempts are remembered.
const maxFailed = 1024

// outbid is the result of an attempt that the node refused for its price.
const outbid = "outbid"

// Submission describes this validator's attempts to put a payment on the chain.
type Submission struct {
	Attempts uint64
	Last     time.Time // of the last attempt
	Result   string    // of the last attempt, as labelled in the metrics
	Err      error     // why the last attempt failed; nil if the node has the payment
}

// submissions records the attempts for open payments and for recently failed ones, so that their state can be
// explained. It is safe for concurrent use.
type submissions struct {
	mu     sync.Mutex // guards the fields below
	open   map[fastpay.ID]Submission
	outbid int                                    // number of open payments that the node refused for their price
	failed *simplelru.LRU[fastpay.ID, Submission] // expired or conflicted
}

func newSubmissions() (*submissions, error) {
	unsettled, err := simplelru.NewLRU[fastpay.ID, Submission](maxFailed, nil)
	if err != nil {
		return nil, fmt.Errorf("submissions: %w", err)
	}
	return &submissions{open: make(map[fastpay.ID]Submission), failed: unsettled}, nil
}

// record counts an attempt.
func (s *submissions) record(id fastpay.ID, now time.Time, result string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done, open := s.open[id]
	s.countOutbid(done, -1)
	if !open {
		done, _ = s.failed.Peek(id) // it may have failed in a block that was replaced
	}
	done = Submission{Attempts: done.Attempts + 1, Last: now, Result: result, Err: err}
	s.open[id] = done
	s.countOutbid(done, +1)
}

// countOutbid adds n to the outbid count if the node refused the submission for its price.
func (s *submissions) countOutbid(done Submission, n int) {
	if done.Result == outbid {
		s.outbid += n
	}
}

// outbidCount returns the number of open payments whose last attempt was refused for its price.
func (s *submissions) outbidCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbid
}

// end removes a payment that is in a terminal stage, and remembers it if it failed.
func (s *submissions) end(id fastpay.ID, stage fastpay.Stage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done, tried := s.open[id]
	delete(s.open, id)
	s.countOutbid(done, -1)
	switch {
	case stage != fastpay.StageExpired && stage != fastpay.StageConflicted:
		s.failed.Remove(id) // it may have failed in a block that was replaced
	case tried:
		s.failed.Add(id, done)
	}
}

// Submission returns the attempts for an open or recently failed payment, or false if there are none.
func (s *Settler) Submission(id fastpay.ID) (Submission, bool) {
	s.submissions.mu.Lock()
	defer s.submissions.mu.Unlock()
	if s, open := s.submissions.open[id]; open {
		return s, true
	}
	return s.submissions.failed.Peek(id)
}

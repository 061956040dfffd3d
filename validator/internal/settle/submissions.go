package settle

import (
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// maxUnsettled bounds what is remembered of payments that came to nothing.
const maxFailed = 1024

// outbid is the result of an attempt that the node refused for its price.
const outbid = "outbid"

// Submission is what this member has done to put a payment on the chain.
type Submission struct {
	Attempts uint64
	Last     time.Time // of the last attempt
	Result   string    // of the last attempt, one of those that the metrics count
	Err      error     // why the last attempt failed; nil if the node has the payment
}

// submissions tell others what the settler has done for payments that are not over, as
// many as it has open, and for the last that came to nothing, which it explains. The
// settler notes and ends. Safe for concurrent use.
type submissions struct {
	mu     sync.Mutex // guards what is below
	open   map[fastpay.ID]Submission
	outbid int                                    // those in it that the node refused for their price
	failed *simplelru.LRU[fastpay.ID, Submission] // expired or conflicted
}

func newSubmissions() (*submissions, error) {
	unsettled, err := simplelru.NewLRU[fastpay.ID, Submission](maxFailed, nil)
	if err != nil {
		return nil, fmt.Errorf("submissions: %w", err)
	}
	return &submissions{open: make(map[fastpay.ID]Submission), failed: unsettled}, nil
}

// note counts an attempt.
func (s *submissions) record(id fastpay.ID, now time.Time, result string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done, open := s.open[id]
	s.countOutbid(done, -1)
	if !open {
		done, _ = s.failed.Peek(id) // it had come to nothing in a block that was replaced
	}
	done = Submission{Attempts: done.Attempts + 1, Last: now, Result: result, Err: err}
	s.open[id] = done
	s.countOutbid(done, +1)
}

// refused counts an open payment, or counts it no more, if the node refused it for its price.
func (s *submissions) countOutbid(done Submission, n int) {
	if done.Result == outbid {
		s.outbid += n
	}
}

// waiting is how many open payments the node refused for their price when they were last submitted.
func (s *submissions) outbidCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbid
}

// end drops a payment that is over, or keeps it among the last that came to nothing.
func (s *submissions) end(id fastpay.ID, stage fastpay.Stage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done, tried := s.open[id]
	delete(s.open, id)
	s.countOutbid(done, -1)
	switch {
	case stage != fastpay.StageExpired && stage != fastpay.StageConflicted:
		s.failed.Remove(id) // it may have come to nothing in a block that was replaced
	case tried:
		s.failed.Add(id, done)
	}
}

// Submission returns what this member has done to put a payment on the chain; false if
// it has made no attempt since it started, or does not remember: it forgets a payment
// that was executed, and all that came to nothing but the last 1,024.
func (s *Settler) Submission(id fastpay.ID) (Submission, bool) {
	s.submissions.mu.Lock()
	defer s.submissions.mu.Unlock()
	if s, open := s.submissions.open[id]; open {
		return s, true
	}
	return s.submissions.failed.Peek(id)
}

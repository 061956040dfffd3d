package validator

import "github.com/allegro-p2p/allegro/fastpay"

// searches tracks the reads of lanes whose last transaction must be searched for in the chain's logs. That can take minutes for an
// old transaction, so these reads have their own goroutines, and a lane has only one at a time. The engine owns it.
type searches struct {
	jobs   chan readJob // a full channel means busy
	byLane map[fastpay.Lane]readKey
}

// start repeats a read with a search, unless its lane already has one. It returns the key of that search's result.
func (s *searches) start(job readJob) (_ readKey, ok bool) {
	if key, started := s.byLane[job.key.lane]; started {
		return key, true
	}
	job.key.search = true
	select {
	case s.jobs <- job:
		s.byLane[job.key.lane] = job.key
		return job.key, true
	default:
		return readKey{}, false
	}
}

// end records that a read has ended.
func (s *searches) end(key readKey) {
	if key.search {
		delete(s.byLane, key.lane)
	}
}

// parkForSearch holds the requests of a read until the search for its lane has ended. Their payers keep resubmitting, so it
// leaves half of the room for waiting requests to others.
func (e *engine) parkForSearch(job readJob, reqs []request) {
	parked := 0
	if key, ok := e.searches.start(job); ok {
		parked = min(len(reqs), max(e.cfg.Limits.Waiting/2-e.waiting, 0))
		e.parked[key] = append(e.parked[key], reqs[:parked]...)
		e.waiting += parked
	}
	for _, req := range reqs[parked:] {
		e.metrics.dropped.WithLabelValues("search").Inc()
		e.refuse(req, fastpay.ErrBusy)
	}
}

// Package readpace limits the load that a Board's questions put on the chain node between two blocks.
package readpace

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// MaxListed is the number of questions that a caller requests from [fastpay.Board.Questions].
const MaxListed = 256

// Between blocks, at most pacedLanes of the paced questions are read for each paceInterval.
const (
	pacedLanes   = 16
	paceInterval = 50 * time.Millisecond
)

// Pace selects the questions to read between two blocks. A new urgent question is read at once: it takes a funded
// payment to raise one, and the read would follow the next block anyway. All others are paced, because anybody can create
// lanes without votes, and a question can remain open after its read. It is not safe for concurrent use.
type Pace struct {
	asked  map[fastpay.Lane]bool         // read since the last block or call of Renew
	seen   map[fastpay.LaneQuestion]bool // the urgent questions that were read since the last block
	next   time.Time                     // the earliest read of paced questions
	resume time.Time                     // the earliest read of any question
	due    <-chan time.Time
}

// New returns a Pace for the time until the next block.
func New() *Pace {
	return &Pace{asked: make(map[fastpay.Lane]bool), seen: make(map[fastpay.LaneQuestion]bool)}
}

// Renew allows one more read of each question that is still open.
func (p *Pace) Renew() { clear(p.asked) }

// Due returns a channel that fires when the questions that Take has postponed can be read, or nil if there are none.
func (p *Pace) Due() <-chan time.Time { return p.due }

// Pause returns how long the caller must wait before it lists questions for Take.
func (p *Pace) Pause() time.Duration { return time.Until(p.resume) }

// TakeAll returns the open questions that have not been read yet, without pacing.
func (p *Pace) TakeAll(open []fastpay.LaneQuestion) (taken []fastpay.LaneQuestion) {
	for _, q := range open {
		if !p.asked[q.Lane] {
			p.record(q)
			taken = append(taken, q)
		}
	}
	return taken
}

// Take returns the open questions to read now, and schedules the next read if one is necessary.
func (p *Pace) Take(open []fastpay.LaneQuestion) (taken []fastpay.LaneQuestion) {
	now, paced := time.Now(), 0
	early, postponed := now.Before(p.next), false
	for _, q := range open {
		switch {
		case q.Urgent && !p.seen[q]:
		case p.asked[q.Lane]:
			continue
		case early || paced == pacedLanes:
			postponed = postponed || early || q.Urgent // other lanes get one read for each call of Renew
			continue
		default:
			paced, p.next = paced+1, now.Add(paceInterval)
		}
		p.record(q)
		taken = append(taken, q)
	}
	if p.due = nil; postponed {
		p.due = time.After(p.next.Sub(now))
	}
	switch {
	case len(open) < MaxListed:
	case len(taken) > paced && open[len(open)-1].Urgent:
		p.due = time.After(0) // more new questions may follow
	default:
		p.resume = now.Add(paceInterval) // listing that many questions is costly
	}
	return taken
}

func (p *Pace) record(q fastpay.LaneQuestion) {
	if p.asked[q.Lane] = true; q.Urgent {
		p.seen[q] = true
	}
}

// BackOff delays the next read after an error.
func (p *Pace) BackOff() { p.resume = time.Now().Add(paceInterval) }

package wake

import (
	"sync"
	"time"
)

// Progress detects operations of one kind that hang. It is safe for concurrent use.
type Progress struct {
	mu      sync.Mutex // guards the fields below
	pending int
	since   time.Time
}

// Begin records the start of an operation.
func (p *Progress) Begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending++; p.pending == 1 {
		p.since = time.Now()
	}
}

// End records the end of an operation.
func (p *Progress) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending, p.since = p.pending-1, time.Now()
}

// Stalled returns the time for which operations have been pending without any of them ending.
func (p *Progress) Stalled() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending == 0 {
		return 0
	}
	return time.Since(p.since)
}

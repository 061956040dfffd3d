// Package task ties a node's goroutines to the node's lifetime.
package task

import (
	"sync"
	"time"
)

// Group tracks running functions, so that none starts after shutdown begins and shutdown can wait for the rest. The
// zero value is ready to use.
type Group struct {
	mu      sync.Mutex
	running int           // guarded by mu
	closed  bool          // guarded by mu
	idle    chan struct{} // created by Close; closed when nothing is running
}

// Enter counts the caller as running until it calls leave. It returns false if the group is closed.
func (c *Group) Enter() (leave func(), ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, false
	}
	c.running++
	return c.leave, true
}

func (c *Group) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running--
	if c.closed && c.running == 0 {
		close(c.idle)
	}
}

// Go runs f in a new goroutine, unless the group is closed.
func (c *Group) Go(f func()) {
	if leave, ok := c.Enter(); ok {
		go func() {
			defer leave()
			f()
		}()
	}
}

// Close refuses new functions and reports whether any are still running. Call it only once.
func (c *Group) Close() (busy bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.idle = make(chan struct{})
	if c.running == 0 {
		close(c.idle)
	}
	return c.running > 0
}

// Wait blocks until all functions of a closed group have returned.
func (c *Group) Wait() { <-c.idle }

// WaitFor is like Wait, with a timeout.
func (c *Group) WaitFor(timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-c.idle:
	case <-timer.C:
	}
}

// Package parallel spreads work such as signatures and decoding over the CPU cores.
package parallel

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// itemsPerCore is the minimum number of items that justifies another core. A signature takes a few times as long as
// waking one.
const itemsPerCore = 2

// Pool spreads the items of a batch over the CPU cores. Each extra goroutine holds one token in the channel, so concurrent
// callers together start no more goroutines than there are cores.
type Pool chan struct{}

// NewPool returns a Pool for GOMAXPROCS cores.
func NewPool() Pool { return make(Pool, runtime.GOMAXPROCS(0)) }

// Each calls f with 0 to n-1 and waits for all calls. A panic in f is raised again in the caller.
func (c Pool) Each(n int, f func(i int)) {
	var (
		next     atomic.Int64
		workers  sync.WaitGroup
		panicked atomic.Pointer[any]
	)
	work := func() {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			f(i)
		}
	}
	for range min((n-1)/itemsPerCore, cap(c)-1) {
		select {
		case c <- struct{}{}:
			workers.Go(func() {
				defer func() {
					if p := recover(); p != nil {
						panicked.Store(&p)
					}
					<-c
				}()
				work()
			})
		default: // all cores are busy
		}
	}
	func() {
		defer workers.Wait()
		work()
	}()
	if p := panicked.Load(); p != nil {
		panic(*p)
	}
}

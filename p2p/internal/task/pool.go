package task

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// itemsPerCore is the least number of items that is worth another core: a signature takes
// a few times as long as waking one.
const itemsPerCore = 2

// cores share the work on the items of a message. Each value of it is one token: whoever
// works beside a caller holds one, so that many messages at once start no more goroutines
// than there are cores.
type Pool chan struct{}

func NewPool() Pool { return make(Pool, runtime.GOMAXPROCS(0)) }

// each calls f with 0 to n-1 and returns when all calls have. A panic of one of them is the
// caller's.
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

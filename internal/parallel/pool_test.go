package parallel

import (
	"sync"
	"sync/atomic"
	"testing"
)

// Every item is processed exactly once, even with concurrent callers.
func TestCoresShareWork(t *testing.T) {
	c := make(Pool, 4)
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			for n := range 20 {
				done := make([]atomic.Int32, n)
				c.Each(n, func(i int) { done[i].Add(1) })
				for i := range done {
					if done[i].Load() != 1 {
						t.Errorf("item %d of %d is done %d times", i, n, done[i].Load())
					}
				}
			}
		})
	}
	callers.Wait()
	if len(c) != 0 {
		t.Errorf("%d cores are still taken", len(c))
	}
	for _, bad := range []int{0, 9} {
		func() {
			defer func() {
				if p := recover(); p != "bug" {
					t.Errorf("a panic of item %d is raised as %v", bad, p)
				}
			}()
			c.Each(10, func(i int) {
				if i == bad {
					panic("bug")
				}
			})
		}()
	}
}

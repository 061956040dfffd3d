package fastpay

import (
	"sync/atomic"
	"weak"
)

// weakCache keeps a recomputable value until the next garbage collection. It serves callers that ask for all
// certificates of a batch in a row. Safe for concurrent use.
type weakCache[T any] struct {
	last atomic.Pointer[weak.Pointer[T]]
}

// value returns the cached value, or nil.
func (g *weakCache[T]) value() *T {
	if last := g.last.Load(); last != nil {
		return last.Value()
	}
	return nil
}

func (g *weakCache[T]) get(grow func() *T) *T {
	if v := g.value(); v != nil {
		return v
	}
	v := grow()
	last := weak.Make(v)
	g.last.Store(&last)
	return v
}

// unlessCached returns cost if the value has to be computed, and 0 otherwise.
func (g *weakCache[T]) unlessCached(cost int) int {
	if g.value() != nil {
		return 0
	}
	return cost
}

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

func (g *weakCache[T]) get(grow func() *T) *T {
	if last := g.last.Load(); last != nil {
		if v := last.Value(); v != nil {
			return v
		}
	}
	v := grow()
	last := weak.Make(v)
	g.last.Store(&last)
	return v
}

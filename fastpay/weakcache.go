package fastpay

import (
	"sync/atomic"
	"weak"
)

// grown is what can be computed again, kept until memory is collected: for whoever asks for all
// votes of a batch one after another. Safe for concurrent use.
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

package planner

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Tip identifies the [fastpay.Account.Tip] of a lane at a nonce. Its value is the same in all finalized blocks.
type Tip struct {
	Lane  fastpay.Lane
	Nonce uint64
}

// TipSearcher is an optional capability of a [StateReader]. Its Read may then leave an account's Tip zero, instead of searching
// the chain's logs for the lane's last transaction.
type TipSearcher interface {
	// SearchTips returns either a value or an error for each tip. It may be called concurrently, also with Read.
	SearchTips(ctx context.Context, at fastpay.Block, c *fastpay.Committee, tips []Tip) ([]common.Hash, []error)
}

// maxYields limits how often one call of [Planner.Do] releases the turn. After that it holds the turn during its searches, which
// keeps the block fixed, so lanes that need a new search in every block cannot delay it forever.
const maxYields = 8

// Do calls f in a turn. If the state that f needs requires a search of the chain's logs, which can take minutes, the method of the
// turn returns an error. f must return that error, wrapped or not, before it has any effect. Do then searches while others
// have the turn, and calls f again, possibly at a later block.
func (p *Planner) Do(ctx context.Context, f func(*Turn) error) error {
	asOf := uint64(math.MaxUint64)
	for yields := 0; ; yields++ {
		turn, err := p.Take(ctx)
		if err != nil {
			return err
		}
		turn.yields, turn.asOf = yields < maxYields, asOf
		err = turn.run(f)
		s, required := errors.AsType[*searchError](err)
		if !required {
			return err
		}
		if err := p.tips.searchInLine(ctx, s); err != nil {
			return unreadable(s.at, err)
		}
		asOf = s.asOf
	}
}

// run calls f and releases the turn.
func (t *Turn) run(f func(*Turn) error) error {
	defer t.Release()
	return f(t)
}

// searchError describes the search that a decision requires.
type searchError struct {
	at        fastpay.Block
	committee *fastpay.Committee
	needed    []Tip
	ahead     []Tip  // of other callers
	asOf      uint64 // of the decision; see [fastpay.Ledger.AsOf]
}

func (*searchError) Error() string { return "the decision requires a search of the chain's logs" }

// complete moves accounts from Planner.partial to the snapshot. It returns the tips that are still missing.
func (p *Planner) complete(lanes []fastpay.Lane) (missing []Tip) {
	for _, lane := range lanes {
		account, ok := p.partial[lane]
		if !ok {
			continue
		}
		tip := Tip{lane, account.Nonce}
		if account.Tip, ok = p.tips.get(tip); ok {
			delete(p.partial, lane)
			p.snap.SetAccount(lane, account)
		} else {
			missing = append(missing, tip)
		}
	}
	return missing
}

// searchFor returns a search for the needed tips. It includes those of expected orders, so that their callers share its requests.
func (t *Turn) searchFor(needed []Tip, asOf uint64) *searchError {
	s := &searchError{at: t.Block(), committee: t.committee, needed: needed, asOf: asOf}
	for _, state := range t.expectedState() {
		s.ahead = extend(s.ahead, 0, t.planner.complete(state.Lanes), func(tip Tip) bool { return slices.Contains(needed, tip) })
	}
	return s
}

// tipFinder searches for tips and caches them. It is safe for concurrent use.
type tipFinder struct {
	searcher TipSearcher   // nil if every read includes the tips
	line     chan struct{} // a mutex that a context can interrupt; see searchInLine

	mu    sync.Mutex          // guards found
	found map[Tip]common.Hash // cleared when it is as large as a snapshot
}

func newTipFinder(state StateReader) *tipFinder {
	searcher, _ := state.(TipSearcher)
	return &tipFinder{searcher: searcher, line: make(chan struct{}, 1), found: make(map[Tip]common.Hash)}
}

func (f *tipFinder) get(tip Tip) (common.Hash, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	value, ok := f.found[tip]
	return value, ok
}

// missing returns the tips that are not cached.
func (f *tipFinder) missing(tips []Tip) []Tip {
	return slices.DeleteFunc(slices.Clone(tips), func(tip Tip) bool {
		_, found := f.get(tip)
		return found
	})
}

// searchInLine is like search, but waits for earlier calls, which may find the same tips.
func (f *tipFinder) searchInLine(ctx context.Context, s *searchError) error {
	select {
	case f.line <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-f.line }()
	return f.search(ctx, s)
}

// search caches the tips of s. It returns the first error for a needed one.
func (f *tipFinder) search(ctx context.Context, s *searchError) error {
	ahead := f.missing(s.ahead)
	err := f.searchWith(ctx, s, ahead)
	if err != nil && len(ahead) > 0 && ctx.Err() == nil {
		return f.searchWith(ctx, s, nil) // another caller's lane may have caused the error
	}
	return err
}

// searchWith makes one search for the needed tips of s and some others.
func (f *tipFinder) searchWith(ctx context.Context, s *searchError, others []Tip) error {
	needed := f.missing(s.needed)
	if len(needed) == 0 {
		return nil
	}
	tips := slices.Concat(needed, others)
	values, errs := f.searcher.SearchTips(ctx, s.at, s.committee, tips)
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.found) >= fastpay.MaxSnapshot {
		clear(f.found)
	}
	for i, tip := range tips {
		if errs[i] == nil {
			f.found[tip] = values[i]
		}
	}
	return cmp.Or(errs[:len(needed)]...)
}

package fastpay

import (
	"reflect"
	"slices"
	"testing"

	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/internal/suite"
)

// sameBoard checks that two boards agree on every payment that is final or not in a block yet. Outcomes of non-final
// blocks are not logged.
func sameBoard(t *testing.T, a, b *Board) {
	t.Helper()
	equal(t, "payments", b.Len(), a.Len())
	for id, rec := range a.records {
		again := b.records[id]
		if again == nil {
			t.Fatalf("payment %s is lost", short(id))
		}
		if string(again.tx.Encode()) != string(rec.tx.Encode()) {
			t.Errorf("payment %s has other bytes", short(id))
		}
		if !slices.EqualFunc(a.Certificates(id), b.Certificates(id), func(x, y *Certificate) bool { return string(x.Encode()) == string(y.Encode()) }) {
			t.Errorf("payment %s has other votes", short(id))
		}
		equal(t, "certified", again.certified, rec.certified)
		equal(t, "final", again.final, rec.final)
		if rec.final {
			want, _ := a.Outcome(id)
			have, _ := b.Outcome(id)
			if len(want.Transfers) == 0 {
				want.Transfers, have.Transfers = nil, nil
			}
			if !reflect.DeepEqual(have, want) {
				t.Errorf("outcome %+v, want %+v", have, want)
			}
			equal(t, "stage", b.Stage(id), a.Stage(id))
		}
	}
	checkBoard(t, b)
}

// A board can be restored from its log, and from a dump followed by the later log.
func TestBoardComesBackFromItsLog(t *testing.T) {
	cfg := historyConfigs["foreign transactions"]
	cfg.signed = true
	n := newNetwork(t, cfg.weights...)
	for seed := range suite.Seeds(6) {
		h := newHistory(t, n, cfg, seed, newCoverage())
		h.watcher.KeepLog()
		var log, dumped []byte
		var dump *Dump
		for i := range h.steps {
			noError(t, h.step())
			before := len(log)
			log = h.watcher.TakeLog(log)
			if i == h.steps/2 {
				dump = h.watcher.NewDump()
			}
			if i > h.steps/2 {
				if dump != nil {
					var more bool
					if dumped, more = dump.Next(dumped, 2); !more {
						dump = nil
					}
				}
				dumped = append(dumped, log[before:]...)
			}
		}
		if dump != nil {
			dumped, _ = dump.Next(dumped, 1_000)
		}
		for name, from := range map[string][]byte{"log": log, "dump": dumped} {
			t.Run(name, func(t *testing.T) {
				b := NewBoard(n.Rules, roomyLimits())
				var restored Restored
				for len(from) > 0 { // in chunks that end at entry boundaries
					k := 0
					for k == 0 || k < len(from)/2 {
						k = entryEnd(from, k)
					}
					noError(t, b.Restore(from[:k], &restored))
					from = from[k:]
				}
				equal(t, "skipped", restored.Skipped, 0)
				sameBoard(t, h.watcher.Board, b)
			})
		}
	}
}

// entryEnd returns where the entry that begins at k ends.
func entryEnd(log []byte, k int) int {
	n, shift, i := 0, 0, k+1
	for ; log[i]&0x80 != 0; i++ {
		n |= int(log[i]&0x7f) << shift
		shift += 7
	}
	return i + 1 + (n | int(log[i])<<shift)
}

func TestPromisesComeBackFromTheLog(t *testing.T) {
	s := newScene(t, 100)
	s.me.board.KeepLog()
	s.mine(5)
	a := s.promise(s.pay(0, 1, 5))
	b := s.promise(s.pay(0, 1, 6, on(a)))
	log := s.me.board.TakeLog(nil)

	// The network file now lists other tokens, but the promise remains binding.
	cfg := s.cfg
	cfg.Assets = []Asset{{eur, *uint256.NewInt(1)}}
	stricter, err := NewRules(cfg)
	noError(t, err)
	for name, rules := range map[string]*Rules{"the same rules": s.Rules, "other rules": stricter} {
		board := NewBoard(rules, DefaultBoardLimits())
		var restored Restored
		noError(t, board.Restore(log, &restored))
		equal(t, name+": promises", len(restored.Promises), 2)
		ledger := NewLedger(board, s.c)
		for _, p := range restored.Promises {
			ledger.Record(p)
		}
		held, ok := ledger.Promised(b.ID())
		if !ok || held.Height != 1 || string(held.Tx.Encode()) != string(b.Encode()) {
			t.Errorf("%s: the promise is not the one that was made", name)
		}
	}
}

func TestDamagedLogIsRefused(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	b.KeepLog()
	noError(t, b.AddTx(n.pay(t, 0, 1, 5)))
	log := b.TakeLog(nil)
	for _, cut := range []int{1, 2, 40, len(log) - 1} {
		if err := n.newBoard(nil).Restore(log[:cut], &Restored{}); err == nil {
			t.Errorf("a log that ends after %d bytes is taken", cut)
		}
	}
	// Entries from a later version are skipped.
	later := appendEntry(slices.Clone(log), 200, []byte("something"))
	again := n.newBoard(nil)
	noError(t, again.Restore(append(later, log...), &Restored{}))
	equal(t, "payments", again.Len(), 1)
	equal(t, "entries left", len(b.TakeLog(nil)), 0)
	checkBoard(t, again)
}

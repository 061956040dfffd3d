//go:build e2e

package fastpay

import (
	"runtime"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

func TestMemoryStaysFlatOverOneTimePayers(t *testing.T) {
	n, limits := newNetwork4(t), DefaultBoardLimits()
	limits.Settled = 4_096
	b, env := NewBoard(n.Rules, limits), n.envelope(0, 1, 5)
	heapAfter := func(blocks int) uint64 {
		for range blocks {
			at := Block{Number: b.Finalized().Number + 1}
			view := ChainView{Latest: at, Finalized: at}
			for range 1_000 {
				env.Sender = common.BytesToAddress(H("payer", env.Sender[:]).Bytes())
				tx := unsigned(env)
				b.Pin(tx)
				view.Outcomes = append(view.Outcomes, tx76.Outcome{Sender: env.Sender, NonceKey: tx.Lane().NonceKey(n.c), BlockNumber: at.Number})
			}
			b.ApplyChain(view)
			b.TakeGone()
		}
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return stats.HeapAlloc
	}
	if early, late := heapAfter(20), heapAfter(180); late > early+4<<20 {
		t.Errorf("the heap has %d bytes after 20,000 payers and %d after 200,000", early, late)
	}
	equal(t, "payments", b.Len(), limits.Settled)
}

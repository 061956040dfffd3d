package validator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestEnoughVotesEndTheDelayOfABatch(t *testing.T) {
	for votes, delayed := range map[int]bool{enoughVotes - 1: true, enoughVotes: false} {
		synctest.Test(t, func(t *testing.T) {
			const first = 2 // votes, after which the next batch is delayed
			w := newFixture(t)
			v := w.validator(w.store(vfs.NewMem()))
			e := w.openEngine(v)
			for payer := range first + votes {
				w.submit(e, w.tx(payer, 0, ""))
			}
			running := make(chan error, 2)
			go func() { running <- v.runCommitter(t.Context()) }()
			e.commits <- e.outbox[:first]
			e.outbox = e.outbox[first:]
			require.Len(t, (<-v.durable).ids, first)

			start := time.Now()
			go func() { running <- e.run(t.Context()) }()
			require.Len(t, (<-v.durable).ids, votes)
			require.Equal(t, delayed, time.Now().After(start), "%d votes", votes)
		})
	}
}

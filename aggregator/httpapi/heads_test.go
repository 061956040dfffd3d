package httpapi_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/stretchr/testify/require"
)

func TestHeadsDateEarlierBlocks(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		chain := w.network.Peer("olivia").Replica
		for changed := chain.Changed(); len(chain.BlocksAfter(1)) < 3; changed = chain.Changed() {
			select {
			case <-changed:
			case <-ctx.Done():
				t.Fatal(ctx.Err())
			}
		}
		heads := into[httpapi.Heads](t, w.get("/api/v1/chain/heads?from=2&limit=2")).Heads
		require.Len(t, heads, 2)
		for i, height := range []string{"2", "3"} {
			require.Equal(t, height, heads[i].Height)
			require.Equal(t, document.Micros(chain.BlocksAfter(1)[i].Seen), heads[i].SeenMicros)
		}
		require.JSONEq(t, `{"heads":[]}`, string(w.get("/api/v1/chain/heads?from=9999").body))
		for _, query := range []string{"from=0", "from=x", "limit=1025", "to=3"} {
			requireError(t, w.get("/api/v1/chain/heads?"+query), http.StatusBadRequest, httpapi.BadRequest)
		}
	})
}

//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"
)

var newestBlockTag = regexp.MustCompile(`"(latest|finalized)"`)

// laggingNode serves a chain whose newest block is lag blocks old.
func laggingNode(chain *devchain.Chain, lag *atomic.Uint64) http.Handler {
	node := chain.Handler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		height := chain.Height()
		body = newestBlockTag.ReplaceAll(body, fmt.Appendf(nil, `"%#x"`, height-min(height, lag.Load())))
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		node.ServeHTTP(w, r)
	})
}

// Bob's node delivers a block every second, but each one is 20 s old. Only the validators' Heads show that. The Head of a
// single validator of four proves nothing.
func TestPeerReportsANodeThatLags(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const behind = 20
		var lag atomic.Uint64
		lag.Store(behind)
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Validators, cfg.Aggregators, cfg.BlockTime = 4, 0, time.Second
			cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
				if name == "bob" {
					return tempo.NewInProcess(laggingNode(chain, &lag), rpc.DialInProc(rpc.NewServer()), options) // no subscriptions
				}
				return chain.Dial(options)
			}
		})
		defer v.close(t)
		bob := v.Peer("bob")
		waitBlocks(t, ctx, bob, 5)
		condition := conditionOf(t, bob, "chain")
		require.Equal(t, health.Degraded, condition.Severity, condition.Text)
		require.Contains(t, condition.Text, "validators report")

		lag.Store(0)
		waitBlocks(t, ctx, bob, behind+5)
		require.Equal(t, health.OK, conditionOf(t, bob, "chain").Severity)

		for i, want := range []health.Severity{health.OK, health.Degraded} {
			view := fastpay.HeadView{Height: 1_000, FinalizedHeight: 1_000, FinalizedTime: uint64(time.Now().Unix()) + 1_000}
			require.NoError(t, bob.Replica.GossipHead("", v.head(t, ctx, v.validators()[i].Name, view)))
			require.Equal(t, want, conditionOf(t, bob, "chain").Severity, "%d false Heads", i+1)
		}
	})
}

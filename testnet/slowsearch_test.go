//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"
)

// stalledSearches makes the peers' nodes leave each search for the logs of some accounts unanswered.
type stalledSearches struct {
	accounts atomic.Pointer[[]common.Address]
	count    atomic.Int32
}

func (s *stalledSearches) dial(_ string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
	node := chain.Handler()
	options.RequestTimeout = time.Hour
	return tempo.NewInProcess(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || s.stalls(body) {
			s.count.Add(1)
			<-r.Context().Done()
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	}), rpc.DialInProc(rpc.NewServer()), options)
}

func (s *stalledSearches) stalls(request []byte) bool {
	accounts := s.accounts.Load()
	return accounts != nil && bytes.Contains(request, []byte("fromBlock")) && slices.ContainsFunc(*accounts, func(a common.Address) bool {
		return bytes.Contains(request, []byte(common.Bytes2Hex(a[:])))
	})
}

// Bob was offline while Alice paid him. He accepts Carol's payment while he searches for the outcome of Alice's.
func TestPayeeAcceptsDuringASearch(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		var searches stalledSearches
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Lane, cfg.DialEmbedded = lane, searches.dial
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		disk := v.crash(t, "bob")
		requireStage(t, ctx, alice, pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)
		searches.accounts.Store(&[]common.Address{alice.Client.Address()})
		v.restart(t, "bob", disk)
		require.Eventually(t, func() bool { return searches.count.Load() > 0 }, time.Minute, 10*time.Millisecond)

		bob = v.Peer("bob")
		id := pay(t, ctx, v.Peer("carol"), bob, 1)
		require.True(t, acceptsWithin(t, bob, id, time.Minute))
		require.Equal(t, fastpay.StageCertified, stage(bob, id))
	})
}

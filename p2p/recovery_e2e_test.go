//go:build e2e

package p2p_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Wallets connect over links so bad that any step may time out. Each one works again once its link is repaired.
func TestWalletsRecoverFromABadLink(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		v := s.startAll()[0]
		var wallets []*testNode
		for i := range 30 {
			name := fmt.Sprint("w", i)
			s.net.Host(name).Degrade(400*time.Millisecond, 0.5)
			wallets = append(wallets, s.startWallet(name, s.world.Account(0)))
		}
		time.Sleep(time.Minute)
		for _, w := range wallets {
			w.host.Degrade(0, 0)
		}
		time.Sleep(time.Minute) // the time that they have to recover
		s.ready(wallets...)
		for i, w := range wallets {
			require.NoError(s, w.PublishPayments(s.Context(), s.world.Now.ID(), []fastpay.Payment{{Tx: s.world.Tx(s.world.Now, 1, i)}}))
		}
		s.await(v, func() bool { return len(v.rec.Payments()) == len(wallets) })
	})
}

// libp2p resets a stream with this code if the protocol's name arrives late. The peer still supports the protocol.
func TestWalletSubscribesAgainAfterAFailedNegotiation(t *testing.T) {
	simulate(t, 1, func(s *simulation) {
		var attempts atomic.Int64
		s.startAll()[0].AnswerRaw(followProtocol, func(stream network.Stream) {
			assert.NoError(s, stream.ResetWithError(network.StreamProtocolNegotiationFailed))
			attempts.Add(1)
		})
		s.startWallet("wallet", s.world.Account(0))
		s.until("a second attempt", time.Minute, func() bool { return attempts.Load() > 1 })
	})
}

//go:build e2e

package main

import (
	"net"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// strangerDialer connects from a loopback address that peers do not treat as their own machine.
var strangerDialer = &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}

func TestStrangersUnfundedPaymentsAreNotRetried(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, nil)
	l.up()
	file, err := netfile.Load(filepath.Join(l.homeOf("dave"), "network.toml"))
	require.NoError(t, err)
	rules, err := file.Rules()
	require.NoError(t, err)
	var burst []fastpay.Payment
	for range fastpay.MaxPayments {
		key, err := crypto.GenerateKey()
		require.NoError(t, err)
		env := fastpay.Envelope{
			ChainID: rules.ChainID(), CommitteeID: rules.Committees()[0].ID(), Asset: rules.Assets()[0].Address, Sender: crypto.PubkeyToAddress(key.PublicKey),
			Recipient: common.Address{1}, Amount: uint256.Int{1}, MaxFee: rules.MaxFee(), ValidBefore: uint64(time.Now().Unix()) + 600,
		}
		env.Prev = env.Lane().Genesis()
		tx, err := rules.SignTx(env, key)
		require.NoError(t, err)
		burst = append(burst, fastpay.Payment{Tx: tx})
	}
	dave, err := p2p.ParsePeer(file.Committees[0].Members[0].Addresses[0])
	require.NoError(t, err)
	stranger, err := p2ptest.NewRawTCP("stranger", file.Digest(), rules.Committees()[0].ID(), strangerDialer)
	require.NoError(t, err)
	require.NoError(t, stranger.Connect(l.ctx, dave.String()))
	_, err = stranger.Request(l.ctx, dave.ID, "/allegro/submit/2", fastpay.EncodePayments(burst))
	require.NoError(t, err)
	require.NoError(t, stranger.Close())

	for range 3 {
		l.pay("alice", "bob", "1", "finalized")
	}
	require.EqualValues(t, len(burst), l.metric("dave", `allegro_tx_rejected_total{code="INSUFFICIENT_FUNDS"}`))
}

func TestStrangersStreamsLeaveRoomForOthers(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, func(s *processes.Spec) { s.Aggregators = 1 })
	l.up()
	pages, err := l.Pages(l.ctx)
	require.NoError(t, err)
	subscribe := func(c *http.Client) (status int) {
		response, err := c.Get(pages["olivia"] + "/api/v1/events?types=peer")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, response.Body.Close()) })
		return response.StatusCode
	}
	stranger := &http.Client{Transport: &http.Transport{DialContext: strangerDialer.DialContext}}
	require.Eventually(t, func() bool { return subscribe(stranger) == http.StatusServiceUnavailable }, 2*time.Minute, 10*time.Millisecond)
	require.Equal(t, http.StatusOK, subscribe(http.DefaultClient))
}

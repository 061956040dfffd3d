//go:build e2e

package testnet_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// In a vault, a tab receives money, verifies the QC, and spends part of it before a block includes it. All balances in
// the vault are exact afterwards.
func TestBrowserTabInAVault(t *testing.T) {
	t.Parallel()
	node := webNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	cfg := testnet.DefaultConfig()
	cfg.Dir = t.TempDir()
	inVault(&cfg)
	n, err := testnet.Start(ctx, cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close()) }()
	require.NoError(t, n.WaitReady(ctx))
	alice, bob, olivia := n.Peer("alice").Client, n.Peer("bob").Client, n.Peer(testnet.AggregatorName(0))
	balance := func(of common.Address) uint64 {
		units, _, err := n.Peer("bob").Balance(ctx, of)
		require.NoError(t, err)
		return units.Uint64()
	}
	alices, bobs := balance(alice.Address()), balance(bob.Address())

	key, err := crypto.GenerateKey()
	require.NoError(t, err)
	account := crypto.PubkeyToAddress(key.PublicKey)
	tab := startTab(ctx, t, node, map[string]any{
		"network": networkJSON(t, n), "peers": announcedPeers(olivia), "key": fmt.Sprintf("0x%x", crypto.FromECDSA(key)), "asset": testnet.Asset,
		"known": map[string]any{fmt.Sprintf("0x%x", account): map[string]string{"confirmed": "0", "nonce": "0", "height": "0"}},
		"pay":   map[string]any{"to": bob.Address(), "amount": fmt.Sprint(4 * testnet.Dollar)},
	})
	defer tab.close()
	tab.await("joined", new(struct{}))

	first, err := alice.Pay(ctx, client.Order{To: account, Asset: testnet.Asset, Amount: *uint256.NewInt(10 * testnet.Dollar)})
	require.NoError(t, err)
	var received, certified certifiedByTab
	tab.await("received", &received)
	require.Equal(t, first.Hex(), received.TxID)
	require.Equal(t, []string{"dave", "edgar"}, received.signers())

	tab.send("pay")
	tab.await("paid", new(struct{}))
	tab.await("certified", &certified)
	require.Equal(t, []string{first.Hex()}, certified.Parents)
	require.Equal(t, []string{"dave", "edgar"}, certified.signers())
	second := common.HexToHash(certified.TxID)
	qc, err := waitQC(ctx, bob, second)
	require.NoError(t, err)
	require.Equal(t, account, qc.Tx().Sender())

	_, err = bob.Wait(ctx, second, fastpay.StageFinalized)
	require.NoError(t, err)
	require.Equal(t, []uint64{alices - 10*testnet.Dollar, 6 * testnet.Dollar, bobs + 4*testnet.Dollar},
		[]uint64{balance(alice.Address()), balance(account), balance(bob.Address())})
	tab.send("leave")
	var left struct{ Dropped map[string]int }
	tab.await("left", &left)
	for _, fault := range []string{"gossip_rejected", "answers_invalid", "items_invalid", "payments_evicted"} {
		require.Zero(t, left.Dropped[fault], fault)
	}
}

//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// orderAmounts waits for some blocks, and returns the amounts of a shop's orders.
func orderAmounts(t *testing.T, ctx context.Context, shop *testnet.Peer) (amounts []uint64) {
	t.Helper()
	waitBlocks(t, ctx, shop, 12) // also longer than a transfer waits for its payment
	list, err := shop.Client.Orders().List("", 100)
	require.NoError(t, err)
	for _, o := range list {
		amounts = append(amounts, o.Amount.Uint64())
	}
	return amounts
}

// A shop is paid by ordinary transfers and through the network, while it is online and offline, and refunds the money.
func TestAShopIsPaidByOrdinaryTransfers(t *testing.T) {
	t.Parallel()
	for name, vault := range map[string]bool{"in accounts": false, "in a vault": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { payByTransfers(t, ctx, vault) })
		})
	}
}

func payByTransfers(t *testing.T, ctx context.Context, vault bool) {
	v := startVirtual(t, 71, func(cfg *testnet.Config) {
		cfg.EditFile = func(f *netfile.File) { f.Assets[0].MinAmount = netfile.Amount(*uint256.NewInt(2)) }
		if vault {
			inVault(cfg)
		}
	})
	defer v.close(t)
	require.NoError(t, v.WaitReady(ctx))
	alice, bob := v.Peer("alice"), v.Peer("bob")
	shop, exchange, long := bob.Client.Address(), testnet.FaucetHolder().Key, strings.Repeat("long ", 7)
	nonces := make(map[*ecdsa.PrivateKey]uint64)
	send := func(from *ecdsa.PrivateKey, token, to common.Address, units uint64, memo common.Hash) {
		input := tempo.EncodeTransfer(to, uint256.NewInt(units))
		if memo != (common.Hash{}) {
			input = tempo.EncodeTransferWithMemo(to, uint256.NewInt(units), memo)
		}
		v.call(t, ctx, &manualPayer{from, crypto.PubkeyToAddress(from.PublicKey), v.rules(t), v}, ownKey, nonces[from], token, input)
		nonces[from]++
	}
	payOut := func(units uint64) fastpay.ID {
		id, err := alice.Client.Pay(ctx, client.Order{To: shop, Asset: testnet.Asset, Amount: *uint256.NewInt(units), Payout: vault})
		require.NoError(t, err)
		return id
	}
	for _, note := range []string{"INV-7", long} {
		require.NoError(t, bob.Client.Requests().Add(request.Request{Payee: shop, Asset: testnet.Asset, Amount: *uint256.NewInt(10), Note: note}, time.Now()))
	}
	second, err := crypto.GenerateKey()
	require.NoError(t, err)
	require.NoError(t, bob.Client.AddAccounts(second))

	send(exchange, testnet.Asset, shop, 4, request.Memo("INV-7"))
	send(exchange, testnet.Asset, shop, 6, common.BytesToHash([]byte("INV-7")))
	send(exchange, testnet.Asset, shop, 20, payOut(21))
	send(exchange, testnet.Asset, crypto.PubkeyToAddress(second.PublicKey), 30, common.Hash{})
	send(exchange, testnet.Asset, shop, 1, common.Hash{})
	send(exchange, tempo.BetaUSD, shop, 98, common.Hash{})
	want := []uint64{4, 6, 20, 21, 30}
	require.ElementsMatch(t, want, orderAmounts(t, ctx, bob))

	disk := v.crash(t, "bob")
	send(exchange, testnet.Asset, shop, 10, request.Memo(long))
	missed := payOut(22)
	waitStage(t, ctx, alice, missed, fastpay.StageFinalized)
	v.restart(t, "bob", disk)
	bob = v.Peer("bob")
	require.NoError(t, bob.Client.AddAccounts(second))
	require.NoError(t, v.WaitReady(ctx))
	_, _, err = bob.Client.Funds(ctx, shop, testnet.Asset) // the follower knows this balance from now on
	require.NoError(t, err)
	send(exchange, testnet.Asset, shop, 40, common.Hash{})
	send(second, testnet.Asset, shop, 29, common.Hash{})
	want = append(want, 10, 22, 40)
	if !vault { // a payment that only the chain reports
		carol := v.manualPayer(t, "carol")
		v.call(t, ctx, carol, carol.lane().NonceKey(v.Committee()), 0, testnet.Asset, tempo.EncodeTransferWithMemo(shop, uint256.NewInt(22), missed))
		want = append(want, 22)
	}
	require.ElementsMatch(t, want, orderAmounts(t, ctx, bob))
	require.Equal(t, 1.0, metric(t, bob, "allegro_client_transfers_ignored_total", nil))
	require.NotContains(t, failingConditions(bob), "transfers")
	paid, _, err := bob.Client.Invoices(client.InvoiceFilter{State: client.InvoicePaid, Limit: 10})
	require.NoError(t, err)
	require.Len(t, paid, 2)

	_, _, err = bob.Client.Refund(ctx, client.RefundOrder{Invoice: "INV-7"})
	require.ErrorIs(t, err, client.ErrNeedsAddress)
	customer := common.Address{0xc0, 1}
	refund, _, err := bob.Client.Refund(ctx, client.RefundOrder{Invoice: "INV-7", To: customer})
	require.NoError(t, err)
	waitStage(t, ctx, bob, refund.ID, fastpay.StageFinalized)
	_, before, err := bob.Client.Refund(ctx, client.RefundOrder{Invoice: "INV-7"})
	require.NoError(t, err)
	require.True(t, before)
	outside := v.Chain.Dial(tempo.Options{})
	defer outside.Close()
	head, err := outside.Header(ctx, tempo.Latest)
	require.NoError(t, err)
	account, err := outside.Account(ctx, head, testnet.Asset, customer, ownKey)
	require.NoError(t, err)
	require.EqualValues(t, 10, account.Balance.Uint64())
}

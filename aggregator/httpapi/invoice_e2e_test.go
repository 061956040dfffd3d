//go:build e2e

package httpapi_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// transfer sends bob an ordinary transfer for INV-7.
func (w *world) transfer(ctx context.Context, nonce, units uint64) {
	w.t.Helper()
	asset := testnet.Asset
	tx := &tx76.Transaction{
		ChainID: w.rules.ChainID(), MaxFeePerGas: *uint256.NewInt(2 * testnet.BaseFee), Gas: 1_000_000, FeeToken: &asset, NonceKey: *uint256.NewInt(7), Nonce: nonce,
		Calls: []tx76.Call{{To: &asset, Input: tempo.EncodeTransferWithMemo(w.address("bob"), uint256.NewInt(units), request.Memo("INV-7"))}},
	}
	var err error
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), testnet.FaucetHolder().Key)
	require.NoError(w.t, err)
	chain := w.network.Chain.Dial(tempo.Options{Now: time.Now})
	defer chain.Close()
	_, err = chain.Send(ctx, tx.Encode())
	require.NoError(w.t, err)
}

func TestInvoiceStatusAgreesWithTheShop(t *testing.T) {
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
				alice, shop := w.network.Peer("alice").Client, w.network.Peer("bob").Client
				require.NoError(t, shop.Requests().Add(shop.NewRequest(testnet.Asset, *uint256.NewInt(100), "INV-7", 0), time.Now()))
				pay := func(units uint64) {
					_, err := alice.Pay(ctx, client.Order{To: shop.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(units), Note: "INV-7"})
					require.NoError(t, err)
				}
				refund := func(units uint64) {
					_, _, err := shop.Refund(ctx, client.RefundOrder{Invoice: "INV-7", Payer: alice.Address(), Amount: uint256.NewInt(units)})
					require.NoError(t, err)
				}
				agree := func(state, open string) {
					t.Helper()
					time.Sleep(time.Minute) // of virtual time, until everything is final
					inv, err := shop.Invoice("INV-7", time.Time{})
					require.NoError(t, err)
					require.Equal(t, []string{state, open}, []string{string(inv.State), inv.Open.Dec()})
					require.Equal(t, invoiceStatus{state, inv.Paid.Dec(), inv.Refunded.Dec(), open, open, true}, w.invoice())
				}
				pay(40)
				agree("part_paid", "60")
				refund(40)
				agree("refunded", "100")
				w.transfer(ctx, 0, 70)
				agree("part_paid", "30")
				w.transfer(ctx, 1, 5) // below the minimum
				if lane == netfile.VaultLane {
					_, err := shop.Pay(ctx, client.Order{To: shop.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(30), Note: "INV-7", Payout: true})
					require.NoError(t, err)
				}
				agree("part_paid", "30")
				pay(15)
				agree("part_paid", "15")
				w.transfer(ctx, 2, 5)
				time.Sleep(15 * time.Second) // the rest follows the small transfer
				pay(10)
				agree("paid", "0")
				refund(20)
				agree("part_refunded", "0")
				w.crash(t, ctx)
				agree("part_refunded", "0")
			}, func(cfg *testnet.Config) {
				cfg.Lane = lane
				cfg.EditFile = func(f *netfile.File) { f.Assets[0].MinAmount = netfile.Amount(*uint256.NewInt(10)) }
			})
		})
	}
}

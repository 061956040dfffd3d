//go:build e2e

package onchain_test

import (
	"math/big"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
)

// A shop receives transfers from go-ethereum's client, which knows neither Tempo nor Allegro.
func TestAnEthereumWalletPaysAShop(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, nil)
		shop, key, amount := n.Peer("bob").Client, testnet.FaucetHolder().Key, uint256.NewInt(testnet.Dollar)
		require.NoError(t, shop.Requests().Add(request.Request{Payee: shop.Address(), Asset: testnet.Asset, Amount: *amount, Note: "INV-7"}, time.Now()))
		payment := n.pay("alice", "bob", 2)
		n.waitStage(payment, fastpay.StageFinalized)
		wallet, err := ethclient.DialContext(n.ctx, n.url)
		require.NoError(t, err)
		defer wallet.Close()
		nonce, err := wallet.NonceAt(n.ctx, crypto.PubkeyToAddress(key.PublicKey), nil)
		require.NoError(t, err)
		var sent []common.Hash
		for i, input := range [][]byte{tempo.EncodeTransferWithMemo(shop.Address(), amount, request.Memo("INV-7")), tempo.EncodeTransfer(shop.Address(), amount)} {
			tx, err := types.SignNewTx(key, types.LatestSignerForChainID(new(big.Int).SetUint64(n.Committee().ChainID())), &types.DynamicFeeTx{
				Nonce: nonce + uint64(i), GasFeeCap: big.NewInt(40_000_000_000), Gas: 1_000_000, To: &testnet.Asset, Data: input,
			})
			require.NoError(t, err)
			require.NoError(t, wallet.SendTransaction(n.ctx, tx))
			sent = append(sent, tx.Hash())
		}
		var list []orders.Order
		n.until("three orders", func() bool {
			list, err = shop.Orders().List(orders.Final, 10)
			return err != nil || len(list) >= 3
		})
		require.NoError(t, err)
		require.Len(t, list, 3)
		require.Equal(t, payment, list[2].ID)
		require.Equal(t, sent, []common.Hash{list[1].Transfer.TxHash, list[0].Transfer.TxHash})
		inv, err := shop.Invoice("INV-7", time.Time{})
		require.NoError(t, err)
		require.Equal(t, client.InvoicePaid, inv.State)
	})
}

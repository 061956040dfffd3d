//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// keptFinal is the number of final payments that the peers of these tests hold in memory.
const keptFinal = 2

func smallBoard() fastpay.BoardLimits {
	limits := fastpay.DefaultBoardLimits()
	limits.Settled = keptFinal
	return limits
}

// startFull starts a network in which Bob's wallet and the aggregator hold as many final payments as they may, like any peer
// that has run for some time.
func startFull(t *testing.T, ctx context.Context, lane netfile.Lane, edit func(*testnet.Config)) *virtual {
	v := startReady(t, ctx, 5, func(cfg *testnet.Config) {
		cfg.Lane = lane
		cfg.EditClient = func(_ string, c *client.Config) { c.Board = smallBoard() }
		cfg.EditAggregator = func(_ string, c *aggregator.Config) { c.Limits = smallBoard() }
		edit(cfg)
	})
	v.displaceFinal(t, ctx, "bob")
	return v
}

// displaceFinal makes Alice pay a wallet until a small Board has evicted every earlier payment.
func (v *virtual) displaceFinal(t *testing.T, ctx context.Context, payee string) {
	to := v.Peer(payee)
	for range keptFinal + 1 {
		waitStage(t, ctx, to, payCents(t, ctx, v.Peer("alice"), to, 1), fastpay.StageFinalized)
	}
	waitBlocks(t, ctx, to, 2)
}

// An invoice is paid while its shop is down. The shop must then book that payment with its QC, and not a transfer without a
// note.
func TestEstablishedShopFetchesThePaymentsOfAnOutage(t *testing.T) {
	t.Parallel()
	for source, forgotten := range map[string]bool{"from a validator": false, "from an archive": true} {
		t.Run(source, func(t *testing.T) {
			forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
				var peers []string // of Bob's next start
				v := startFull(t, ctx, lane, func(cfg *testnet.Config) {
					cfg.EditPeer = func(_ string, c *peer.Config) { c.Node.Peers = peers }
					if forgotten {
						editValidators(cfg, func(_ string, c *validator.Config) { c.Board = smallBoard() })
					}
				})
				defer v.close(t)
				if forgotten {
					peers = p2p.ForPeers(v.Peer("olivia").Node.Addrs())
				}
				alice, shop := v.Peer("alice"), v.Peer("bob").Client
				r := shop.NewRequest(testnet.Asset, *uint256.NewInt(3), "INV-1", uint64(time.Now().Unix())+600)
				require.NoError(t, shop.Requests().Add(r, time.Now()))
				disk := v.crash(t, "bob")
				order, err := alice.Client.OrderOf(&r)
				require.NoError(t, err)
				id, err := alice.Client.Pay(ctx, order)
				require.NoError(t, err)
				v.displaceFinal(t, ctx, "carol")

				v.restart(t, "bob", disk)
				shop = v.Peer("bob").Client
				require.NoError(t, shop.CatchUp(ctx))
				inv, err := shop.Invoice("INV-1", time.Time{})
				require.NoError(t, err)
				require.Equal(t, client.InvoicePaid, inv.State)
				require.Len(t, inv.Orders, 1)
				require.Equal(t, id, inv.Orders[0].ID)
				_, err = shop.QC(id)
				require.NoError(t, err)
			})
		})
	}
}

func TestEstablishedAggregatorArchivesThePaymentsOfAnOutage(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startFull(t, ctx, lane, func(*testnet.Config) {})
		defer v.close(t)
		alice := v.Peer("alice")
		disk := v.crash(t, "olivia")
		id := payCents(t, ctx, alice, v.Peer("bob"), 1)
		waitStage(t, ctx, alice, id, fastpay.StageFinalized)
		waitBlocks(t, ctx, alice, 2)

		v.restart(t, "olivia", disk)
		waitArchived(t, ctx, v.Peer("olivia"), id, fastpay.StageFinalized)
	})
}

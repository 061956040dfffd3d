//go:build e2e

package testnet_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

func TestShopReceivesNotes(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		accepted := make(chan []byte, 16)
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			four(cfg)
			cfg.EditClient = func(_ string, cfg *client.Config) {
				cfg.Deliverer = orders.DelivererFunc(func(_ context.Context, _ fastpay.ID, m orders.Message) error {
					if m.Kind == orders.KindAccepted {
						accepted <- m.Body
					}
					return nil
				})
			}
		})
		defer v.close(t)
		alice, order := v.Peer("alice"), orderOf(v.Peer("bob"), 1)
		send := func(text string, want notes.Delivery) fastpay.ID {
			order.Note = text
			id, err := alice.Client.Pay(ctx, order)
			require.NoError(t, err)
			delivery, err := alice.Client.NoteDelivery(ctx, id)
			require.NoError(t, err)
			require.Equal(t, want, delivery)
			return id
		}
		delivered := func(id fastpay.ID) string {
			var d orders.Document
			for d.TxID != id.Hex() {
				select {
				case body := <-accepted:
					d = orders.Document{}
					require.NoError(t, json.Unmarshal(body, &d))
				case <-ctx.Done():
					t.Fatalf("the shop was not notified of %s", id)
				}
			}
			return d.NoteText
		}

		order.HashOnly = true
		require.Empty(t, delivered(send("kept back", "")))
		order.HashOnly = false
		require.Equal(t, "Rent for May", delivered(send("Rent for May", notes.Sent)))

		disk := v.crash(t, "bob")
		v.crash(t, "grace")
		missed, behind := send("while you were out", notes.Sent), send("", "")
		waitStage(t, ctx, alice, behind, fastpay.StageFinalized)
		v.restart(t, "bob", disk)
		require.Equal(t, "while you were out", delivered(missed))
		require.Empty(t, delivered(behind), "it does not overtake the one that waits for its text")

		order.To = common.HexToAddress("0xb0b0000000000000000000000000000000000001")
		waitStage(t, ctx, alice, send("to nobody's peer", notes.NoKey), fastpay.StageFinalized)

		// A wallet lacks the protocol, like an older validator.
		_, err := v.Peer("dave").Node.AskNotes(ctx, alice.Node.ID(), &p2p.NotesRequest{})
		require.ErrorIs(t, err, p2p.ErrUnsupported)
	})
}

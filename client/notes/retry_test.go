package notes

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/stretchr/testify/require"
)

// The durations in this file are in virtual time.

// distant adds a delay in each direction to a keeper.
func distant(k fullPeer, oneWay time.Duration) fullPeer {
	return func(ctx context.Context, req *p2p.NotesRequest) (p2p.NotesResponse, error) {
		_ = wake.Sleep(ctx, oneWay)
		defer func() { _ = wake.Sleep(ctx, oneWay) }()
		return k(ctx, req)
	}
}

func TestNotesDoNotWaitForEarlierRequests(t *testing.T) {
	const oneWay, spacing = 50 * time.Millisecond, 30 * time.Millisecond
	inWorld(t, func(w *world) {
		k := distant(w.keeper(), oneWay)
		payee, payer := w.wallet(bob, k), w.wallet(alice, k)
		payer.pay("the payer learns the key", Sent)
		var inTime atomic.Int64
		for i := range 20 {
			text := fmt.Sprint("order ", i)
			tx := w.payment(alice, text)
			require.NoError(w, payer.Send(tx, text))
			go func() {
				time.Sleep(2 * oneWay) // the payment reaches the payee
				must(payee.Expect(tx))
				time.Sleep(2*oneWay + roundTrip + time.Millisecond)
				if must(payee.Text(tx.ID())) == text {
					inTime.Add(1)
				}
			}()
			time.Sleep(spacing)
		}
		settle()
		require.EqualValues(w, 20, inTime.Load(), "texts that arrived one round trip after their payments")
	})
}

// A distant payer needs a round trip for the key, so its text reaches the keepers long after its payment.
func TestLateTextIsFetchedWhileAMessageWaits(t *testing.T) {
	for late := time.Duration(0); late <= 200*time.Millisecond; late += 20 * time.Millisecond {
		inWorld(t, func(w *world) {
			k := w.keeper()
			payee, payer := w.wallet(bob, k), w.wallet(alice, k)
			tx := w.payment(alice, "text")
			require.True(w, must(payee.Expect(tx)))
			time.Sleep(late)
			require.NoError(w, payer.Send(tx, "text"))
			time.Sleep(textWait - late)
			require.Equal(w, "text", must(payee.Text(tx.ID())), "sent after %s", late)
		})
	}
}

func TestRequestsToASilentKeeperAreLimited(t *testing.T) {
	inWorld(t, func(w *world) {
		var requests, asked atomic.Int64
		payee := w.wallet(bob, func(ctx context.Context, req *p2p.NotesRequest) (p2p.NotesResponse, error) {
			if len(req.WantNotes) > 0 {
				requests.Add(1)
				asked.Add(int64(len(req.WantNotes)))
			}
			return dead(ctx, req)
		})
		for i := range 2 * maxRequests {
			must(payee.Expect(w.payment(alice, fmt.Sprint(i))))
			time.Sleep(100 * time.Millisecond)
		}
		require.EqualValues(w, maxRequests, requests.Load())
		require.EqualValues(w, maxRequests, asked.Load(), "a payment is not requested again before the response")
	})
}

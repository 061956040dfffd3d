package orders_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// The files testdata/formatN.txt hold the keys and values that store format N has after sampleOrders, and
// testdata/messages.jsonl holds the messages of those orders. Stored messages never change, so neither may these files.

// sampleOrders creates a final order for a request, a transfer, and an open order whose message is not acknowledged.
func sampleOrders(w *world) {
	r := newReceiver()
	s, paid := w.start(r), w.tx(1, 5, "<INV-1>")
	s.block(0)
	s.certify(paid)
	s.block(0, w.settles(paid, 2))
	require.NoError(w.t, s.book.Receive([]orders.Received{{
		Transfer: orders.Transfer{TxHash: common.Hash{7}, LogIndex: 3, Block: 2, Memo: common.Hash{'h', 'i'}},
		Payer:    common.Address{9}, Payee: seller, Asset: asset, Amount: uint256.NewInt(8), Time: genesis - 10,
	}}, nil))
	synctest.Wait()
	r.setRefuse(func(fastpay.ID, orders.Message) error { return errDown })
	s.certify(w.tx(2, 6, ""))
	s.close()
}

// loadOrders copies the keys and values of a file into the shop's store.
func loadOrders(w *world, path string) {
	data, err := os.ReadFile(path)
	require.NoError(w.t, err)
	values := make(map[string][]byte)
	for line := range strings.Lines(string(data)) {
		var key, value string
		_, err := fmt.Sscanf(line, "%x %q", &key, &value)
		require.NoError(w.t, err)
		values[key] = []byte(value)
	}
	s := w.open()
	require.NoError(w.t, s.store.Put(values, true))
	require.NoError(w.t, s.store.Close())
	w.height = 2
}

// allMessages delivers every message again, and returns the bodies in the order of their ids.
func (s *shop) allMessages(r *receiver) (lines string) {
	_, err := s.book.RedeliverAll(s.w.t.Context(), orders.Redelivery{Taken: true})
	require.NoError(s.w.t, err)
	synctest.Wait()
	for _, id := range slices.Sorted(maps.Keys(r.bodies)) {
		lines += string(r.bodies[id]) + "\n"
	}
	return lines
}

func TestMessagesAreTheSameInEveryStoreFormat(t *testing.T) {
	want, err := os.ReadFile("testdata/messages.jsonl")
	require.NoError(t, err)
	for name, fill := range map[string]func(*world){
		"new":      sampleOrders,
		"format 2": func(w *world) { loadOrders(w, "testdata/format2.txt") },
		"format 3": func(w *world) { loadOrders(w, "testdata/format3.txt") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, r := newWorld(t), newReceiver()
				w.request("<INV-1>", 7, 0)
				fill(w)
				s, open := w.start(r), w.tx(2, 6, "")
				s.block(0, w.settles(open, 3))
				require.Equal(t, []string{message(open, orders.KindAccepted), message(open, orders.KindFinal)}, r.list())
				require.Equal(t, string(want), s.allMessages(r))
				format, err := s.store.Get([]byte{storekey.PeerFormat})
				require.NoError(t, err)
				require.Equal(t, []byte{3}, format)

				// Neither a change of the order nor the loss of its committee changes a message.
				require.NoError(t, s.book.Assign(w.tx(1, 5, "<INV-1>").ID(), common.Hash{}))
				s.crash()
				w.useEpoch(2)
				r = newReceiver()
				s = w.start(r)
				require.Equal(t, string(want), s.allMessages(r))
				s.close()
			})
		})
	}
}

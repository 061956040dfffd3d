package p2p

import (
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/passkeytest"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// All queued updates are sent in order, in frames within the size limit.
func TestNewsFitTheirFrame(t *testing.T) {
	w := NewWorld(t, 1)
	f := newSubscriberSet(must(newMetrics(nil, RoleValidator, "test")), nil)
	shop := newSubscriber("shop", f.metrics)
	f.add(shop, []common.Address{w.Tx(w.Now, 0, 0).Recipient()}, false)
	txs := make([]*fastpay.Tx, 200)
	for i := range txs {
		txs[i] = w.Tx(w.Now, i, 0)
	}
	const rounds = 10
	for range rounds {
		f.sendVotes(w.BatchOf(0, txs...), txs, false)
	}
	reader := newsReader{verify: newVerifier(w.Rules, nil), matches: func(_, _ common.Address) bool { return true }}
	payments, votes, frames := 0, 0, 0
	for parts, ok := shop.take(); ok; parts, ok = shop.take() {
		frame := parts.frame()
		if len(frame) > wire.HeaderSize+wire.Follow.MaxResponse-proofBytes {
			t.Errorf("a frame has %d bytes", len(frame))
		}
		news, accounts, dropped, err := reader.read(frame[wire.HeaderSize:])
		if err != nil || accounts != 1 || dropped != 0 {
			t.Fatalf("a frame has %d accounts, %d dropped, %v", accounts, dropped, err)
		}
		frames++
		payments += len(news.Payments)
		for _, x := range news.Votes {
			votes += len(x.IDs())
		}
	}
	if payments != rounds*len(txs) || votes != payments || frames < 2 || shop.payments+shop.bytes != 0 {
		t.Errorf("%d payments and %d votes in %d frames, %d and %d bytes still wait", payments, votes, frames, shop.payments, shop.bytes)
	}
}

// A wallet of an earlier release would close the stream on a signature with escape sequences, and miss other payments.
func TestEscapedSignatureIsPushedOnlyOnRequest(t *testing.T) {
	w, key := NewWorld(t, 1), passkeytest.New(t, "phone")
	plain := w.Tx(w.Now, 0, 0)
	env := plain.Envelope()
	env.Sender = key.Address
	txs := []*fastpay.Tx{plain, must(w.Rules.NewTx(env, key.Sign(env.Transaction(w.Now).SignHash(), passkeytest.Android)))}
	for want, request := range map[int][]any{1: {[]any{}, false}, 2: {[]any{}, false, true}} {
		var body followBody
		require.NoError(t, wire.Decode("follow", wire.Encode(request), &body))
		f := newSubscriberSet(must(newMetrics(nil, RoleValidator, "test")), nil)
		shop := newSubscriber("shop", f.metrics)
		shop.escapes.Store(body.Escapes)
		f.add(shop, []common.Address{plain.Recipient()}, body.Relay)
		f.sendVotes(w.BatchOf(0, txs...), txs, false)
		parts, _ := shop.take()
		require.Len(t, parts.updates, want+1) // and their votes
		require.Equal(t, plain.Encode(), parts.updates[0].tx.Encode())
	}
}

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
)

// score returns a peer's gossipsub score for a neighbour.
func score(p *testnet.Peer, id string) (float64, bool) {
	for _, info := range p.Node.Peers() {
		if string(info.ID) == id {
			return info.Score, true
		}
	}
	return 0, false
}

// payCents makes an honest payment and waits for its QC at the payee.
func payCents(t *testing.T, ctx context.Context, from, to *testnet.Peer, cents uint64) fastpay.ID {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	id := payNow(t, ctx, from, to, cents)
	requireStage(t, ctx, to, id, fastpay.StageCertified)
	return id
}

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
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
	id, err := from.Client.Pay(ctx, client.Order{
		To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(cents * testnet.Dollar / 100),
		Parents: client.Parents{Auto: true},
	})
	require.NoError(t, err)
	requireStage(t, ctx, to, id, fastpay.StageCertified)
	return id
}

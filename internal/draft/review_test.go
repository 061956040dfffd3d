package draft

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

func TestReviewListsEveryDifference(t *testing.T) {
	current := netfile.Committee{Members: []netfile.Member{{Name: "dave", Weight: 1}, {Name: "edgar", Weight: 1}, {Name: "frank", Weight: 1}}}
	edgar := api.Seat{Name: "edgar", Weight: 100, Key: netfile.Key{1}, NodeKey: netfile.Key{2}, Sponsor: netfile.Address{3}, Addresses: []string{"/dns4/e.example/tcp/1"}}
	gas := current.Gas()
	p := &api.Proposal{Members: []api.Seat{{Name: "dave", Weight: 1}, edgar}, GasLimit: strconv.FormatUint(gas.Limit, 10), TipPerGas: gas.Tip.Dec()}
	Review(p, current)
	require.Equal(t, []string{
		"edgar has a new vote key, " + edgar.Key.String(),
		"edgar has weight 100 instead of 1",
		"edgar has a new sponsor, " + edgar.Sponsor.String(),
		"edgar has a new node key, " + edgar.NodeKey.String(),
		"edgar is at /dns4/e.example/tcp/1 instead of no address",
		"frank leaves",
	}, p.Changes)
	require.Len(t, p.Warnings, 1)
	require.Contains(t, p.Warnings[0], "edgar alone is a quorum")
}

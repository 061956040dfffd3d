package netfile_test

import (
	"os"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/stretchr/testify/require"
)

func TestRecoveryCountsOnlyInAFileThatListsIt(t *testing.T) {
	old, err := netfile.Load("testdata/network.toml")
	require.NoError(t, err)
	next := old.Committees[len(old.Committees)-1]
	next.Members = next.Members[:1]
	now := time.Unix(int64(next.Start)+1, 0)
	recovered, err := old.Recover(next, 100*24*time.Hour, now)
	require.NoError(t, err)
	data, err := recovered.Encode()
	require.NoError(t, err)
	shared, err := os.ReadFile("testdata/recovered.toml") // the TypeScript verifier reads it too
	require.NoError(t, err)
	require.Equal(t, string(shared), "# "+recovered.Digest().Hex()+"\n"+string(data))
	recovered, err = netfile.Parse(data)
	require.NoError(t, err)
	require.Equal(t, uint64(now.Unix())+old.Limits.MaxLifeSeconds, recovered.AllCommittees()[len(old.Committees)].Start)
	require.NotEqual(t, old.Digest(), recovered.Digest())
	require.Equal(t, old.Parts(), recovered.Parts(), "peers must still reach the replaced committee")
	_, err = recovered.NextCommittee(time.Time{}, time.Hour, now)
	require.ErrorContains(t, err, "allegro committee recover")

	rules, err := old.Rules()
	require.NoError(t, err)
	_, err = old.ParseSuccession(rules.Committees()[len(old.Committees)-1], recovered.Successions[0])
	require.ErrorContains(t, err, "has weight 0", "from another peer")
	old.Recoveries = recovered.Recoveries
	require.ErrorContains(t, old.Validate(), "not among the successions")
	recovered.Recoveries = nil
	require.ErrorContains(t, recovered.Validate(), "has weight 0", "under the old digest")
}

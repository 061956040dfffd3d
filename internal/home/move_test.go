package home

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/stretchr/testify/require"
)

func TestMoveLeavesOneHomeThatCanVote(t *testing.T) {
	root := t.TempDir()
	at := func(names ...string) string { return filepath.Join(root, filepath.Join(names...)) }
	old, err := Create(at("old"), DefaultConfig(p2p.RoleValidator))
	require.NoError(t, err)
	network, err := netfile.Load("../../p2p/netfile/testdata/network.toml")
	require.NoError(t, err)
	require.NoError(t, old.SaveNetwork(network))
	votes := bytes.Repeat([]byte("vote"), 50_000)
	require.NoError(t, os.WriteFile(at("old", "data", "votes"), votes, 0o600))
	ticket, err := PrepareImport(at("new"))
	require.NoError(t, err)
	again, err := PrepareImport(at("new"))
	require.NoError(t, err)
	require.Equal(t, ticket, again)
	other, err := PrepareImport(at("other"))
	require.NoError(t, err)

	// Mistakes in the arguments leave the validator where it is.
	require.Error(t, old.Export(ticket[:len(ticket)-1], at("export")))
	require.Error(t, old.Export(ticket, at("missing", "export")))
	key, err := old.VoteKey()
	require.NoError(t, err)

	// An export that is interrupted has already disabled the home, and can be repeated only for its ticket.
	require.NoError(t, os.Rename(at("old", "keystore"), at("keystore")))
	require.Error(t, old.Export(ticket, at("export")))
	require.NoFileExists(t, at("export"))
	require.NoError(t, os.Rename(at("keystore"), at("old", "keystore")))
	_, err = old.VoteKey()
	require.ErrorIs(t, err, ErrExported)
	require.NoFileExists(t, old.VoteKeyPath(), "an earlier version would use it")
	require.ErrorContains(t, old.Export(other, at("export")), ticket)
	require.NoError(t, old.Export(ticket, at("export")))
	export, err := os.ReadFile(at("export"))
	require.NoError(t, err)
	require.NotContains(t, string(export), pemType)

	require.ErrorContains(t, Import(at("other"), bytes.NewReader(export), "test"), "not an export for the ticket")
	require.ErrorContains(t, Import(at("none"), bytes.NewReader(export), "test"), "has no ticket")
	for _, size := range []int{0, 1_000, len(export) / 2, len(export) - 1} {
		require.Error(t, Import(at("new"), bytes.NewReader(export[:size]), "test"))
		_, err := Open(at("new"), old.env)
		require.ErrorIs(t, err, ErrNoHome)
	}
	require.NoError(t, Import(at("new"), bytes.NewReader(export), "test"))
	moved, err := Open(at("new"), old.env)
	require.NoError(t, err)
	movedKey, err := moved.VoteKey()
	require.NoError(t, err)
	require.Equal(t, key, movedKey)
	movedVotes, err := os.ReadFile(at("new", "data", "votes"))
	require.NoError(t, err)
	require.Equal(t, votes, movedVotes)

	// A second import would roll the votes back.
	require.ErrorContains(t, Import(at("new"), bytes.NewReader(export), "test"), "already a home")
	require.NoError(t, os.Remove(moved.ConfigPath()))
	require.ErrorContains(t, Import(at("new"), bytes.NewReader(export), "test"), "has no ticket")
}

//go:build e2e

package processes

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// Following each error's advice makes the Spec valid.
func TestTestnetFlagErrorRemediesWork(t *testing.T) {
	spec := Spec{Validators: 1, Clients: []testnet.Account{{Name: "alice"}, {Name: "Alice"}}, BlockTime: 1500 * time.Millisecond, Lane: "fast", Finality: "safe", EpochLength: time.Second}
	for _, tt := range []struct {
		advice string
		fix    func()
	}{
		{"use whole seconds, or a fraction of a second", func() { spec.BlockTime = time.Second }},
		{`use "payment", "vault" or "subblock"`, func() { spec.Lane = "subblock" }},
		{"use finalized or latest", func() { spec.Finality = "latest" }},
		{"use at least a minute", func() { spec.EpochLength = time.Minute }},
		{"rename one of them", func() { spec.Clients[1].Name = "bob" }},
	} {
		require.ErrorContains(t, spec.Validate(), tt.advice)
		tt.fix()
	}
	require.NoError(t, spec.Validate())
}

// The error suggests a reset only for a directory that contains a testnet.
func TestAFullFolderIsStartedOverOnlyIfItHoldsATestnet(t *testing.T) {
	dir := t.TempDir()
	spec := Spec{Validators: 1, BlockTime: time.Second, Lane: "payment", Finality: "finalized", EpochLength: time.Hour}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "notes"), nil, 0o600))
	_, err := Init(t.Context(), dir, "", spec)
	require.EqualError(t, err, dir+" is not empty: choose a new directory")
	require.NoError(t, os.WriteFile(filepath.Join(dir, stateName), []byte(`{"version": 2}`), 0o600))
	_, err = Init(t.Context(), dir, "", spec)
	require.ErrorContains(t, err, "allegro testnet reset")
}

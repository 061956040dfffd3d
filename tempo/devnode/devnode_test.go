package devnode_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo/devnode"
)

// program writes a program and returns its path.
func program(t *testing.T, script string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tempo")
	require.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o755))
	return path
}

func TestFind(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("ALLEGRO_TEMPO", "")
	_, err := devnode.Find()
	require.ErrorIs(t, err, devnode.ErrNotFound)
	named := program(t, "")
	t.Setenv("PATH", filepath.Dir(named))
	got, err := devnode.Find()
	require.NoError(t, err)
	require.Equal(t, named, got)
	t.Setenv("ALLEGRO_TEMPO", filepath.Join(t.TempDir(), "nothing"))
	_, err = devnode.Find()
	require.ErrorIs(t, err, os.ErrNotExist, "an invalid ALLEGRO_ANVIL has no fallback")
	require.ErrorContains(t, err, "ALLEGRO_TEMPO")
}

// The node contacts no other host and accepts no connection from one.
func TestTheNodeIsAlone(t *testing.T) {
	var printed bytes.Buffer
	_, err := devnode.Start(t.Context(), devnode.Options{Path: program(t, `echo "$*"; exit 3`), BlockTime: 500 * time.Millisecond, Output: &printed})
	require.ErrorContains(t, err, "Tempo's node exited unexpectedly (exit status 3): node --dev --dev.block-time 500ms")
	for _, flag := range []string{
		"--addr 127.0.0.1 ", "--http.addr 127.0.0.1 ", "--ws.addr 127.0.0.1 ", "--authrpc.addr 127.0.0.1 ",
		"--disable-discovery ", "--nat none ", "--no-persist-peers ", "--tempo.bootnodes-endpoint none ", "--ipcdisable ",
	} {
		require.Contains(t, printed.String(), flag)
	}
	_, err = devnode.Start(t.Context(), devnode.Options{Path: program(t, ""), Listen: "8545"})
	require.ErrorContains(t, err, "missing port")
}

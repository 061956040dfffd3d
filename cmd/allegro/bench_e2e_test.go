//go:build e2e

package main

import (
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/dev"
	"github.com/allegro-p2p/allegro/testnet/bench"
	"github.com/stretchr/testify/require"
)

// TestBench runs a short benchmark of a small network.
func TestBench(t *testing.T) {
	t.Parallel()
	r := command(t, nil, "bench", "--validators", "1", "--clients", "2", "--accounts", "2", "--for", "200ms", "--dir", t.TempDir(), "-o", "json")
	r.expect(t, cli.ExitOK)
	var doc bench.Document
	decodeOne(t, r.stdout, &doc)
	require.Equal(t, bench.Schema, doc.Schema)
	require.Len(t, doc.Runs, 2)
	for _, run := range doc.Runs {
		require.Positive(t, run.Ceiling)
		require.Positive(t, run.Certificates)
		require.Zero(t, run.Lost+run.Refused, run.Refusal)
		require.Equal(t, run.QC.Payments, run.Told.Payments)
	}
	require.NoError(t, dev.PrintBench(t.Output(), &doc))
}

// TestBenchFloor runs a short measurement of the floor.
func TestBenchFloor(t *testing.T) {
	command(t, nil, "bench", "--floor", "--for", "40ms").expect(t, cli.ExitOK, "4 validators", "Ceiling", "Skeleton")
}

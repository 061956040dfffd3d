package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A known seed is tried first, and is replaced if it no longer catches its mutant.
func TestKnownSeeds(t *testing.T) {
	dir := t.TempDir()
	path, program := filepath.Join(dir, "seeds.txt"), filepath.Join(dir, "simulator")
	require.NoError(t, os.WriteFile(path, []byte("a 70\r\n\nb 80\n"), 0o600))
	const bySeed = `case $4 in 70) on a && fail rare;; 1) on b && fail moved;; 2) on c && fail new;; esac; true`
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\n"+shellFunctions+bySeed), 0o700))
	known, err := readKnownSeeds(path)
	require.NoError(t, err)
	j := job{newSimulator(0, 3, time.Minute, known.trials()...), []string{"a", "b", "c"}}
	j.binary = program

	var out strings.Builder
	require.NoError(t, checkAll(t.Context(), &out, []mutant{{name: "a"}, {name: "b"}, {name: "c"}}, []job{j}, known))
	require.Contains(t, out.String(), `"rare" in the known seed 70`)
	require.Contains(t, out.String(), `"moved" in seed 1, after 2 seeds`)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "a 70\nb 1\nc 2\n", string(text))

	_, err = readKnownSeeds(program)
	require.ErrorContains(t, err, "is not a mutant's name and a seed")
}

func TestKnownSeedsNameMutants(t *testing.T) {
	known, err := readKnownSeeds("seeds.txt")
	require.NoError(t, err)
	require.NotEmpty(t, known.seeds)
	for name := range known.seeds {
		require.True(t, slices.ContainsFunc(catalogue, func(m mutant) bool { return m.name == name }), name)
	}
}

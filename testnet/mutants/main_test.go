package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPlan(t *testing.T) {
	search, simulator := newSearch(0), newSimulator(1, 0)
	for _, tt := range []struct {
		name, only string
		tools      []*tool
		err        string
	}{
		{name: "funds", tools: []*tool{search, simulator}},
		{name: "funds", only: "search", tools: []*tool{search}},
		{name: "funds", only: "simulator", tools: []*tool{simulator}},
		{name: "abstain", tools: []*tool{simulator}},
		{name: "abstain", only: "search", err: "only the simulator"},
		{name: "funds", only: "fuzzer", err: "unknown tool"},
		{name: "fund", err: "unknown mutant"},
	} {
		jobs, err := plan([]string{tt.name}, tt.only, search, simulator)
		if tt.err != "" {
			require.ErrorContains(t, err, tt.err)
			continue
		}
		require.NoError(t, err)
		require.Len(t, jobs, 1)
		require.Equal(t, tt.name, jobs[0].name)
		require.True(t, slices.Equal(tt.tools, jobs[0].tools), "tools of %+v", tt)
	}
}

// script returns a tool that runs a shell script.
func script(text string, timeout time.Duration) *tool {
	runs := [][]string{{"-c", text}}
	return &tool{name: "script", binary: "sh", runs: runs, timeout: timeout, violation: simulatorViolation}
}

func TestOnlyAFailedCheckCatches(t *testing.T) {
	passes, breaks := script("true", time.Minute), script("echo broken; exit 3", time.Minute)
	catches := script(`echo "seed 4 failed the check \"$ALLEGRO_MUTANT\": details"; exit 1`, time.Minute)
	hangs := script("exec sleep 60", 10*time.Millisecond)
	var out strings.Builder
	err := checkAll(t.Context(), &out, []job{
		{behavior("a", "1: rule"), []*tool{breaks, catches, breaks}},
		{behavior("b", "2: rule"), []*tool{passes, passes}},
		{behavior("c", "3: rule"), []*tool{hangs, passes}},
		{behavior("d", "4: rule"), []*tool{breaks}},
	}, t.TempDir())
	require.EqualError(t, err, "3 of 4 were not caught: b c d")
	for _, line := range []string{
		"[1: rule] caught by the script: \"a\" after 5 seeds (seed 4)\n",
		"[2: rule] SURVIVED\n",
		"[3: rule] UNDECIDED by the script: no check failed: timed out after 10ms\n",
		"[4: rule] UNDECIDED by the script: no check failed: exit status 3\n\tbroken\n",
	} {
		require.Contains(t, out.String(), line)
	}

	require.NoError(t, checkBaseline(t.Context(), []*tool{passes}, t.TempDir()))
	require.ErrorContains(t, checkBaseline(t.Context(), []*tool{passes, catches}, t.TempDir()), "without a mutant")
}

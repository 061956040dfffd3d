package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPlan(t *testing.T) {
	search, simulator := newSearch(0), newSimulator(0, 1, 0)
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
		mutants, jobs, err := plan([]string{tt.name}, tt.only, search, simulator)
		if tt.err != "" {
			require.ErrorContains(t, err, tt.err)
			continue
		}
		require.Len(t, mutants, 1)
		require.True(t, slices.EqualFunc(jobs, tt.tools, func(j job, want *tool) bool {
			return j.tool == want && slices.Equal(j.mutants, []string{tt.name})
		}), "jobs of %+v", tt)
	}
}

// shellFunctions let a script act like the simulator: "on NAME" applies an active mutant, and "fail CHECK" fails a check.
const shellFunctions = `on() { case ,$ALLEGRO_MUTANT, in *,$1,*) echo "` + effectPrefix + `$1";; *) false;; esac; }
	fail() { echo "seed 0 failed the check \"$1\": details"; exit 1; };`

// script returns a job for mutants whose trials are shell scripts.
func script(mutants []mutant, texts ...string) job {
	j := job{tool: newSimulator(0, 0, time.Minute)}
	j.binary, j.trials = "sh", func(context.Context, *tool) (trials []trial, _ error) {
		for i, text := range texts {
			trials = append(trials, trial{name: fmt.Sprint("trial ", i), args: []string{"-c", shellFunctions + text + "; true"}})
		}
		return trials, nil
	}
	for _, m := range mutants {
		j.mutants = append(j.mutants, m.name)
	}
	return j
}

func TestOnlyAFailedCheckCatches(t *testing.T) {
	var mutants []mutant
	for _, name := range strings.Fields("a b c d e f g") {
		mutants = append(mutants, behavior(name, "rule "+name))
	}
	var out strings.Builder
	err := checkAll(t.Context(), &out, mutants, []job{script(mutants,
		"on c; on a && fail first; on b && fail second",
		"on c; on d && on e && fail together",
		"on f && echo broken && exit 3",
	)}, new(knownSeeds))
	require.EqualError(t, err, "5 of 7 were not caught: c d e f g")
	for _, line := range []string{
		"[rule a] caught by the simulator: \"first\" in trial 0\n",
		"[rule b] caught by the simulator: \"second\" in trial 0\n",
		"[rule c] SURVIVED, with an effect in 2 trials\n",
		"[rule d] SURVIVED, with an effect in 1 trials\n",
		"[rule f] UNDECIDED by the simulator: no check failed: exit status 3 in trial 2\n\tbroken\n",
		"[rule g] SURVIVED, with an effect in 0 trials\n",
	} {
		require.Contains(t, out.String(), line)
	}
}

func TestATrialThatAlwaysFailsCatchesNothing(t *testing.T) {
	mutants := []mutant{behavior("a", "rule")}
	for _, text := range []string{"fail always", "on a; fail always"} {
		var out strings.Builder
		require.ErrorContains(t, checkAll(t.Context(), &out, mutants, []job{script(mutants, text)}, new(knownSeeds)), "fails without a mutant")
		require.NotContains(t, out.String(), "caught")
	}
}

func TestTimeoutDecidesNothing(t *testing.T) {
	j := script(nil)
	j.timeout = 10 * time.Millisecond
	r := j.run(t.Context(), trial{name: "a trial", args: []string{"-c", "exec sleep 60"}}, nil)
	require.Equal(t, undecided, r.verdict)
	require.Contains(t, r.reason, "timed out after 10ms")
}

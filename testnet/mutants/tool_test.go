package main

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJudge(t *testing.T) {
	const violation = `--- FAIL: TestUniverses (0.02s)
    --- FAIL: TestUniverses/two_rivals (0.01s)
        search_test.go:24: I2: A and B are certified and live in one slot
              1. validator 0 votes for A
              2. validator 0 votes for B
            balances of alice, bob: [10 0]
FAIL
`
	const incomplete = `--- FAIL: TestUniverses (9.00s)
    --- FAIL: TestUniverses/two_rivals (9.00s)
        search_test.go:24: the search is incomplete after 9 states and 2 payments: make the universe smaller
FAIL
`
	const failedCheck = `    seeds_test.go:40: seed 17 failed the check "accepted means settled": payment "A": expired`
	search, simulator, exit := newSearch(0), newSimulator(0, 1, 0), errors.New("exit status 1")
	for _, tt := range []struct {
		tool    *tool
		output  string
		err     error
		verdict verdict
		reason  string
	}{
		{search, "PASS\n", nil, survived, ""},
		{search, violation, exit, caught, `"I2: A and B are certified and live in one slot"`},
		{search, incomplete, exit, undecided, "no check failed: exit status 1"},
		{search, "testing: warning: no tests to run\nPASS\n", nil, undecided, "ran no test"},
		{simulator, failedCheck, exit, caught, `"accepted means settled"`},
		{simulator, "panic: nil map\n\ngoroutine 1\n", exit, caught, "panic: nil map"},
		{simulator, "panic: test timed out after 1s\n", exit, undecided, "no check failed: exit status 1"},
		{simulator, "flag provided but not defined\n", exit, undecided, "no check failed: exit status 1"},
	} {
		r := tt.tool.judge(tt.output, tt.err)
		require.Equal(t, tt.verdict, r.verdict, tt.output)
		require.Equal(t, tt.reason, r.reason)
	}
}

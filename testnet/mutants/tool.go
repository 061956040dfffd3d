package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// A tool is a test binary that checks the product.
type tool struct {
	name    string     // of its package in testnet
	runs    [][]string // the arguments of each run, the quickest first
	timeout time.Duration
	// violation describes the failed check that the output reports, or returns "".
	violation func(output string) string

	binary, dir string // set once it is built
}

// newSearch returns the exhaustive search. Its scripted attacks are left out, because a mutant must be caught without a
// scenario that was written for it.
func newSearch(timeout time.Duration) *tool {
	return &tool{name: "search", timeout: timeout, violation: searchViolation, runs: [][]string{
		{"-test.run", "^TestUniverses$"},
		{"-test.run", "^TestRandomUniverses$"},
	}}
}

func newSimulator(seeds int, timeout time.Duration) *tool {
	return &tool{name: "simulator", timeout: timeout, violation: simulatorViolation, runs: [][]string{
		{"-test.run", "^TestSeeds$", "-seeds", fmt.Sprintf("0-%d", seeds-1), "-shrink=false"},
	}}
}

// A verdict is the result of checking a mutant.
type verdict int

const (
	survived verdict = iota
	caught
	undecided // the tool timed out, or failed for another reason than a check or a panic
)

// A result is a verdict with its reason.
type result struct {
	verdict verdict
	reason  string
	output  string // of the run that failed
}

// check runs the tool with the named mutant, or with none if the name is empty. The tool keeps its temporary files in
// tmp, because it cannot remove them if it panics or is killed.
func (t *tool) check(ctx context.Context, name, tmp string) result {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	for _, args := range t.runs {
		args = slices.Concat(args, []string{"-test.failfast", "-test.parallel", "1"})
		cmd := exec.CommandContext(ctx, t.binary, args...)
		cmd.Dir, cmd.WaitDelay = t.dir, time.Second
		cmd.Env = append(os.Environ(), variable+"="+name, "GOMAXPROCS=1", "TMPDIR="+tmp)
		output, err := cmd.CombinedOutput()
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("timed out after %v", t.timeout)
		}
		if r := t.judge(string(output), err); r.verdict != survived {
			return r
		}
	}
	return result{}
}

var (
	panicLine   = regexp.MustCompile(`(?m)^panic: .*`)
	testTimeout = regexp.MustCompile(`(?m)^panic: (test timed out|virtual time has stopped)`)
	noTests     = regexp.MustCompile(`(?m)^testing: warning: no tests to run`)
	// The search prints the failed test, the violation, the steps that lead to it, and the universe.
	searchFailure    = regexp.MustCompile(`--- FAIL: (\S+) .*\n +\w+\.go:\d+: (.*)\n(?: +\d+\. .*\n)* +balances of `)
	simulatorFailure = regexp.MustCompile(`seed (\d+) failed the check (".*?"):`)
)

// judge interprets the output and the error of one run.
func (t *tool) judge(output string, err error) result {
	v, reason := caught, t.violation(output)
	switch {
	case noTests.MatchString(output):
		v, reason = undecided, "ran no test"
	case err == nil:
		return result{}
	case reason != "":
	case panicLine.MatchString(output) && !testTimeout.MatchString(output):
		reason = panicLine.FindString(output)
	default:
		v, reason = undecided, "no check failed: "+err.Error()
	}
	return result{v, t.name + ": " + reason, output}
}

func searchViolation(output string) string {
	m := searchFailure.FindStringSubmatch(output)
	if m == nil {
		return ""
	}
	return fmt.Sprintf("%q in %s", m[2], m[1])
}

func simulatorViolation(output string) string {
	m := simulatorFailure.FindStringSubmatch(output)
	if m == nil {
		return ""
	}
	seed, err := strconv.Atoi(m[1])
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%s after %d seeds (seed %d)", m[2], seed+1, seed)
}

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
	"strings"
	"time"
)

// A tool is a test binary that checks the product.
type tool struct {
	name string // of its package in testnet
	// trials returns the tool's trials, the quickest first.
	trials func(context.Context, *tool) ([]trial, error)
	// violation matches the report of a failed check. Its first group names the check.
	violation *regexp.Regexp
	timeout   time.Duration // of a trial

	binary, dir string // set once it is built
	tmp         string // holds its temporary files, which it cannot remove if it panics or is killed
}

// A trial is one universe of the search or one seed of the simulator.
type trial struct {
	name string
	args []string
	seed string // empty for a universe
	only string // the one mutant to try, or empty for all
}

// newSearch returns the exhaustive search. It prints the violation, the steps that lead to it, and the universe.
func newSearch(timeout time.Duration) *tool {
	violation := regexp.MustCompile(`--- FAIL: .*\n +\w+\.go:\d+: (.*)\n(?: +\d+\. .*\n)* +balances of `)
	return &tool{name: "search", trials: universes, violation: violation, timeout: timeout}
}

// universes runs the search without a mutant to list its universes. Its scripted attacks are left out, because a mutant
// must be caught without a scenario that was written for it.
func universes(ctx context.Context, search *tool) (trials []trial, err error) {
	all := trial{name: "the search", args: []string{"-test.run", "^Test(Random)?Universes$", "-test.v"}}
	r := search.run(ctx, all, nil)
	if r.verdict != survived {
		return nil, baselineFailure(all, r)
	}
	for _, m := range regexp.MustCompile(`(?m)^=== RUN +(\w+)/(.+)`).FindAllStringSubmatch(r.output, -1) {
		trials = append(trials, trial{name: "universe " + m[2], args: []string{"-test.run", "^" + m[1] + "$/^" + regexp.QuoteMeta(m[2]) + "$"}})
	}
	return trials, nil
}

func seedTrial(name, seed string) trial {
	return trial{name: name, seed: seed, args: []string{"-test.run", "^TestSeeds$", "-seeds", seed, "-shrink=false"}}
}

// newSimulator returns the simulator, which runs the known trials and then a range of seeds.
func newSimulator(first, count int, timeout time.Duration, known ...trial) *tool {
	seeds := func(context.Context, *tool) ([]trial, error) {
		trials := slices.Clone(known)
		for i := range count {
			seed := strconv.Itoa(first + i)
			trials = append(trials, seedTrial(fmt.Sprintf("seed %s, after %d seeds", seed, i+1), seed))
		}
		return trials, nil
	}
	return &tool{name: "simulator", trials: seeds, violation: regexp.MustCompile(`failed the check "(.*?)":`), timeout: timeout}
}

// A verdict is the result of a trial for its mutants.
type verdict int

const (
	survived verdict = iota
	caught
	undecided // the tool timed out, or failed for another reason than a check or a panic
)

// A result describes one run of a trial.
type result struct {
	verdict   verdict
	reason    string
	output    string
	effective []string // the mutants that changed what the product did
}

// run runs a trial with a group of mutants, which may be empty.
func (t *tool) run(ctx context.Context, tr trial, mutants []string) result {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, t.binary, slices.Concat(tr.args, []string{"-test.parallel", "1"})...)
	cmd.Dir, cmd.WaitDelay = t.dir, time.Second
	cmd.Env = append(os.Environ(), variable+"="+strings.Join(mutants, ","), "GOMAXPROCS=1", "GOGC=400", "TMPDIR="+t.tmp)
	output, err := cmd.CombinedOutput()
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("timed out after %v", t.timeout)
	}
	r := t.judge(string(output), err)
	r.reason = fmt.Sprintf("%s: %s in %s", t.name, r.reason, tr.name)
	return r
}

var (
	effectLine  = regexp.MustCompile(effectPrefix + `([a-z-]+)\n`)
	panicLine   = regexp.MustCompile(`(?m)^panic: .*`)
	testTimeout = regexp.MustCompile(`(?m)^panic: (test timed out|virtual time has stopped)`)
	noTests     = regexp.MustCompile(`(?m)^testing: warning: no tests to run`)
)

// judge interprets the output and the error of one run.
func (t *tool) judge(output string, err error) result {
	r := result{verdict: caught, output: effectLine.ReplaceAllString(output, "")}
	for _, m := range effectLine.FindAllStringSubmatch(output, -1) {
		r.effective = append(r.effective, m[1])
	}
	switch violation := t.violation.FindStringSubmatch(r.output); {
	case noTests.MatchString(output):
		r.verdict, r.reason = undecided, "ran no test"
	case err == nil:
		r.verdict = survived
	case violation != nil:
		r.reason = strconv.Quote(violation[1])
	case panicLine.MatchString(output) && !testTimeout.MatchString(output):
		r.reason = panicLine.FindString(output)
	default:
		r.verdict, r.reason = undecided, "no check failed: "+err.Error()
	}
	return r
}

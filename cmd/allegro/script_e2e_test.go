//go:build e2e

package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestScripts runs the scripts in testdata, with each command in its own process. HOME is redirected, so that no script
// touches the user's real homes.
func TestScripts(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", "script"),
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"contract": makeContract, "fund": fundHome, "exits": exits, "firsttx": firstTx, "flip": flip, "kill9": kill9, "mute": mute, "outside": outside, "requested": requested,
			"secretless": secretless, "shorten": shorten, "target": target, "until": until,
		},
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", filepath.Join(env.WorkDir, "user"))
			env.Defer(func() { stopTestnet(t, filepath.Join(env.WorkDir, "net")) })
			return nil
		},
	})
}

// exits runs a program and checks its exit code: exits N PROGRAM ARGS.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits N program [args…]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		exit := new(exec.ExitError)
		if !errors.As(err, &exit) {
			ts.Fatalf("running %s: %v", args[1], err)
		}
		got = exit.ExitCode()
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

const (
	// untilPatience is the timeout of until, generous enough for any machine.
	untilPatience = 2 * time.Minute
	// untilPause leaves CPU time to the processes that until waits for.
	untilPause = 250 * time.Millisecond
)

// until repeats a program until its output matches: until REGEXP PROGRAM ARGS. It ignores the exit code.
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until REGEXP program [args…]")
	}
	want, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	for began := time.Now(); time.Since(began) < untilPatience; time.Sleep(untilPause) {
		if err := ts.Exec(args[1], args[2:]...); err != nil && !errors.As(err, new(*exec.ExitError)) {
			ts.Fatalf("running %s: %v", args[1], err)
		}
		if want.MatchString(ts.ReadFile("stdout")) {
			return
		}
	}
	ts.Fatalf("%s did not print %q within %s", args[1], args[0], untilPatience)
}

// Mutants shows that the simulator and the exhaustive search can fail. It disables one rule of docs/spec.md at a time,
// and reports which check notices.
//
// Usage:
//
//	go run ./testnet/mutants [flags] [NAME...]
//
// Without names it runs the whole catalogue. It prints a line for each mutant, and exits with 1 unless all are caught.
// A mutant is caught if a check fails or the code panics. It is undecided if a tool times out or fails in another way.
//
// All mutants are compiled into one build with go build -overlay, so the shipped code has no switches. The environment
// variable ALLEGRO_MUTANT lists those that are active at run time.
//
// The catalogue covers the rules whose removal changes what honest peers or the vault decide about money, or what peers
// accept or report. It leaves out the values that the spec marks as local, unless settlement depends on them. A rule that
// the product enforces in several places is disabled in all of them.
//
// Compiling the contract's mutants requires npm ci in tempo/vault/solc.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	list      = flag.Bool("list", false, "list the mutants and exit")
	only      = flag.String("only", "", "use only this `tool`, search or simulator, and the mutants that it can catch")
	first     = flag.Int("first", 0, "the simulator's first `seed`")
	seeds     = flag.Int("seeds", 3000, "number of seeds that the simulator tries")
	knownFile = flag.String("known", "", "first try the seeds in this `file`, and record the seeds that catch mutants in it")
	timeout   = flag.Duration("timeout", 10*time.Minute, "time limit of each run of a tool")
	verbose   = flag.Bool("v", false, "also print the output of the tool that catches a mutant")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	if *seeds < 1 || *first < 0 {
		return errors.New("-seeds must be at least 1, and -first at least 0")
	}
	known, err := readKnownSeeds(*knownFile)
	if err != nil {
		return err
	}
	mutants, jobs, err := plan(flag.Args(), *only, newSearch(*timeout), newSimulator(*first, *seeds, *timeout, known.trials()...))
	if err != nil {
		return err
	}
	if *list {
		for _, m := range mutants {
			fmt.Printf("%-*s %s\n", nameWidth, m.name, m.rule)
		}
		return nil
	}

	tmp, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	if err := build(ctx, jobs, tmp); err != nil {
		return err
	}
	return checkAll(ctx, os.Stdout, mutants, jobs, known)
}

// nameWidth is the width of the column of names.
const nameWidth = 26

// A job is a tool with the names of the mutants to try it on.
type job struct {
	*tool
	mutants []string
}

// plan returns the named mutants, or all if there are no names, and their jobs. only is empty or the name of a tool.
func plan(names []string, only string, search, simulator *tool) (mutants []mutant, jobs []job, err error) {
	if only != "" && only != search.name && only != simulator.name {
		return nil, nil, fmt.Errorf("unknown tool %q: use %s or %s", only, search.name, simulator.name)
	}
	for _, name := range names {
		if !slices.ContainsFunc(catalogue, func(m mutant) bool { return m.name == name }) {
			return nil, nil, fmt.Errorf("unknown mutant %q: see -list", name)
		}
	}
	jobs = []job{{tool: search}, {tool: simulator}}
	for _, m := range catalogue {
		switch named := slices.Contains(names, m.name); {
		case named && only == search.name && !m.searched:
			return nil, nil, fmt.Errorf("only the simulator can catch mutant %q", m.name)
		case len(names) > 0 && !named, only == search.name && !m.searched:
			continue
		}
		mutants = append(mutants, m)
		if m.searched && only != simulator.name {
			jobs[0].mutants = append(jobs[0].mutants, m.name)
		}
		if only != search.name {
			jobs[1].mutants = append(jobs[1].mutants, m.name)
		}
	}
	return mutants, slices.DeleteFunc(jobs, func(j job) bool { return len(j.mutants) == 0 }), nil
}

// build compiles the tools into tmp. It always applies the whole catalogue, so that every selection of mutants uses the
// same entries of the build cache.
func build(ctx context.Context, jobs []job, tmp string) error {
	gomod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("finding the module: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(gomod)))
	overlay, err := writeOverlay(ctx, root, tmp, catalogue)
	if err != nil {
		return err
	}
	for _, t := range jobs {
		fmt.Fprintln(os.Stderr, "building the", t.name)
		t.binary, t.dir, t.tmp = filepath.Join(tmp, t.name+".test"), filepath.Join(root, "testnet", t.name), tmp
		cmd := exec.CommandContext(ctx, "go", "test", "-c", "-tags=e2e", "-vet=off", "-overlay", overlay, "-o", t.binary)
		cmd.Dir, cmd.Stdout, cmd.Stderr = t.dir, os.Stderr, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("building the %s: %w", t.name, err)
		}
	}
	return nil
}

// checkAll runs the jobs, and reports each mutant to w. It returns an error unless all are caught.
func checkAll(ctx context.Context, w io.Writer, mutants []mutant, jobs []job, known *knownSeeds) error {
	report := func(name, outcome, output string) error {
		m := mutants[slices.IndexFunc(mutants, func(m mutant) bool { return m.name == name })]
		text := fmt.Sprintf("%-*s [%s] %s\n", nameWidth, m.name, m.rule, outcome)
		for line := range strings.Lines(output) {
			text += "\t" + strings.TrimSuffix(line, "\n") + "\n"
		}
		_, err := io.WriteString(w, text)
		return err
	}
	s := newSieve(runtime.GOMAXPROCS(0), func(name string, t trial, r result) error {
		if !*verbose {
			r.output = ""
		}
		return errors.Join(report(name, "caught by the "+r.reason, r.output), known.record(name, t.seed))
	})
	for _, j := range jobs {
		trials, err := j.trials(ctx, j.tool)
		if err != nil {
			return err
		}
		if err := s.sift(ctx, j.run, trials, j.mutants); err != nil {
			return errors.Join(append(slices.Collect(maps.Values(s.broken)), err)...)
		}
	}

	var missed []string
	for _, m := range mutants {
		if s.caught[m.name] {
			continue
		}
		missed = append(missed, m.name)
		outcome := fmt.Sprintf("SURVIVED, with an effect in %d trials", s.effects[m.name])
		r, isUndecided := s.problems[m.name]
		if isUndecided {
			outcome = "UNDECIDED by the " + r.reason
		}
		if err := report(m.name, outcome, r.output); err != nil {
			return err
		}
	}
	failures := slices.Collect(maps.Values(s.broken))
	if len(missed) > 0 {
		failures = append(failures, fmt.Errorf("%d of %d were not caught: %s", len(missed), len(mutants), strings.Join(missed, " ")))
	}
	if len(failures) > 0 {
		return errors.Join(failures...)
	}
	_, err := fmt.Fprintf(w, "%d of %[1]d were caught\n", len(mutants))
	return err
}

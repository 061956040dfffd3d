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
// variable ALLEGRO_MUTANT selects one at run time.
//
// The catalogue covers the rules whose removal changes what honest peers decide about money or report. It leaves out
// the limits of section 8, sub-block lanes, the Solidity contract, the checks of the contract at start, and the tuning
// values that the spec marks as local, unless settlement depends on them. A rule that the product enforces in several
// places is disabled in all of them.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

var (
	list     = flag.Bool("list", false, "list the mutants and exit")
	only     = flag.String("only", "", "use only this `tool`, search or simulator, and the mutants that it can catch")
	seeds    = flag.Int("seeds", 200, "number of seeds that the simulator tries for each mutant")
	baseline = flag.Bool("baseline", true, "first check that the tools pass without a mutant")
	verbose  = flag.Bool("v", false, "also print the output of the tool that catches a mutant")

	searchTimeout    = flag.Duration("search-timeout", 5*time.Minute, "time limit of the search for each mutant")
	simulatorTimeout = flag.Duration("simulator-timeout", time.Hour, "time limit of the simulator for each mutant")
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
	if *seeds < 1 {
		return errors.New("-seeds must be at least 1")
	}
	jobs, err := plan(flag.Args(), *only, newSearch(*searchTimeout), newSimulator(*seeds, *simulatorTimeout))
	if err != nil {
		return err
	}
	var tools []*tool
	for _, j := range jobs {
		if *list {
			fmt.Printf("%-*s %s\n", nameWidth, j.name, j.rule)
		}
		for _, t := range j.tools {
			if !slices.Contains(tools, t) {
				tools = append(tools, t)
			}
		}
	}
	if *list {
		return nil
	}

	tmp, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	if err := build(ctx, tools, tmp); err != nil {
		return err
	}
	if *baseline {
		if err := checkBaseline(ctx, tools, tmp); err != nil {
			return err
		}
	}
	return checkAll(ctx, os.Stdout, jobs, tmp)
}

// nameWidth is the width of the column of names.
const nameWidth = 26

// A job is a mutant with the tools to try on it, in order.
type job struct {
	mutant
	tools []*tool
}

// plan returns the jobs for the named mutants, or for all if there are no names. only is empty or the name of a tool.
func plan(names []string, only string, search, simulator *tool) (jobs []job, err error) {
	if only != "" && only != search.name && only != simulator.name {
		return nil, fmt.Errorf("unknown tool %q: use %s or %s", only, search.name, simulator.name)
	}
	for _, name := range names {
		if !slices.ContainsFunc(catalogue, func(m mutant) bool { return m.name == name }) {
			return nil, fmt.Errorf("unknown mutant %q: see -list", name)
		}
	}
	for _, m := range catalogue {
		if len(names) > 0 && !slices.Contains(names, m.name) {
			continue
		}
		j := job{mutant: m}
		if m.searched && only != simulator.name {
			j.tools = append(j.tools, search)
		}
		if only != search.name {
			j.tools = append(j.tools, simulator)
		}
		if len(j.tools) > 0 {
			jobs = append(jobs, j)
		} else if len(names) > 0 {
			return nil, fmt.Errorf("only the simulator can catch mutant %q", m.name)
		}
	}
	return jobs, nil
}

// build compiles the tools into tmp. It always applies the whole catalogue, so that every selection of mutants uses the
// same entries of the build cache.
func build(ctx context.Context, tools []*tool, tmp string) error {
	gomod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("finding the module: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(gomod)))
	overlay, err := writeOverlay(root, tmp, catalogue)
	if err != nil {
		return err
	}
	for _, t := range tools {
		fmt.Fprintln(os.Stderr, "building the", t.name)
		t.binary, t.dir = filepath.Join(tmp, t.name+".test"), filepath.Join(root, "testnet", t.name)
		cmd := exec.CommandContext(ctx, "go", "test", "-c", "-tags=e2e", "-vet=off", "-overlay", overlay, "-o", t.binary)
		cmd.Dir, cmd.Stdout, cmd.Stderr = t.dir, os.Stderr, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("building the %s: %w", t.name, err)
		}
	}
	return nil
}

// checkBaseline returns an error if a tool fails without a mutant, because it would then seem to catch all of them.
func checkBaseline(ctx context.Context, tools []*tool, tmp string) error {
	fmt.Fprintln(os.Stderr, "checking without a mutant")
	g, running := errgroup.WithContext(ctx)
	for _, t := range tools {
		g.Go(func() error {
			if r := t.check(running, "", tmp); r.verdict != survived {
				return fmt.Errorf("without a mutant: %s\n%s", r.reason, r.output)
			}
			return nil
		})
	}
	return g.Wait()
}

// checkAll runs the jobs, and reports each to w as it finishes. It returns an error unless all mutants are caught.
func checkAll(ctx context.Context, w io.Writer, jobs []job, tmp string) error {
	var (
		mu     sync.Mutex // guards w and missed
		missed []string
		g      errgroup.Group
	)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for _, j := range jobs {
		g.Go(func() error {
			r := j.check(ctx, tmp)
			if err := ctx.Err(); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			if r.verdict != caught {
				missed = append(missed, j.name)
			}
			_, err := io.WriteString(w, j.report(r))
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	if len(missed) > 0 {
		slices.Sort(missed)
		return fmt.Errorf("%d of %d were not caught: %s", len(missed), len(jobs), strings.Join(missed, " "))
	}
	_, err := fmt.Fprintf(w, "%d of %[1]d were caught\n", len(jobs))
	return err
}

// check tries the tools until one catches the mutant. It has survived only if all of them ran to the end.
func (j job) check(ctx context.Context, tmp string) (last result) {
	for _, t := range j.tools {
		switch r := t.check(ctx, j.name, tmp); r.verdict {
		case caught:
			return r
		case undecided:
			last = r
		}
	}
	return last
}

// report returns the line for a result. The tool's output follows if the line alone does not explain the failure.
func (j job) report(r result) string {
	outcome := [...]string{survived: "SURVIVED", caught: "caught by the ", undecided: "UNDECIDED by the "}[r.verdict]
	line := fmt.Sprintf("%-*s [%s] %s%s\n", nameWidth, j.name, j.rule, outcome, r.reason)
	if r.verdict == undecided || *verbose {
		for text := range strings.Lines(r.output) {
			line += "\t" + strings.TrimSuffix(text, "\n") + "\n"
		}
	}
	return line
}

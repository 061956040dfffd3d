package simulator

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/suite"
	log "github.com/ipfs/go-log/v2"
	"github.com/stretchr/testify/require"
)

var (
	seedsFlag    = flag.String("seeds", "", "the seed, or the range FIRST-LAST, to run in place of the usual ones")
	eventsFlag   = flag.String("events", "", "keep only these events, such as 0,3, or none")
	shrinkFlag   = flag.Bool("shrink", true, "reduce a failing seed to the fewest events, and measure how often it fails")
	timelineFlag = flag.Bool("timeline", false, "print the timeline of a passing seed too")
)

func TestMain(m *testing.M) {
	if os.Getenv("GOLOG_LOG_LEVEL") == "" {
		log.SetAllLoggers(log.LevelFatal) // the faults cause errors by design
	}
	m.Run()
}

// TestSeeds simulates one network per seed, and logs what the runs have covered.
func TestSeeds(t *testing.T) {
	first, last := uint64(0), max(3, suite.Seeds(60))-1
	if *seedsFlag != "" {
		from, to, isRange := strings.Cut(*seedsFlag, "-")
		if first, last = parseNumber(t, from), parseNumber(t, from); isRange {
			last = parseNumber(t, to)
		}
	}
	total := newTotals()
	seeds := make(chan uint64)
	var workers sync.WaitGroup
	for range parseNumber(t, flag.Lookup("test.parallel").Value.String()) {
		workers.Go(func() {
			for seed := range seeds {
				t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) { total.add(runSeed(t, seed)) })
			}
		})
	}
	for seed := first; seed <= last; seed++ {
		seeds <- seed
	}
	close(seeds)
	workers.Wait()
	t.Log(total)
}

func parseNumber(t *testing.T, text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 64)
	require.NoError(t, err)
	return n
}

func runSeed(t *testing.T, seed uint64) result {
	p := newPlan(seed)
	if *eventsFlag != "" {
		kept := strings.Split(*eventsFlag, ",")
		p.events = slices.DeleteFunc(p.events, func(e event) bool { return !slices.Contains(kept, strconv.Itoa(e.number)) })
	}
	r := run(t, p)
	if r.failure == nil {
		if *timelineFlag {
			t.Logf("%s\n%s", &p, strings.Join(r.timeline, "\n"))
		}
		return r
	}
	shown, reliability := r, ""
	if *shrinkFlag {
		again := func(p plan) result { return run(t, p) }
		p, shown = shrink(p, r, again)
		reliability = fmt.Sprintf("It fails in the same way in %d of %d replays.\n", replays(p, r.failure.check, again), replayCount)
	}
	t.Errorf("seed %d failed the check %q: %s\n\n%s\n%s\n\n%sReplay: %s",
		seed, shown.failure.check, shown.failure.text, &p, strings.Join(shown.timeline, "\n"), reliability, p.command())
	return r
}

// stuckAfter is the real time without a block after which a run counts as stuck. Virtual time stops if a goroutine waits
// for a mutex whose holder waits for time to pass. Under the race detector on a busy machine, a start takes minutes.
const stuckAfter = 8 * time.Minute

// run runs a plan in a new bubble.
func run(t *testing.T, p plan) (r result) {
	blocks, done := make(chan struct{}, 1), make(chan struct{})
	defer close(done)
	go func() {
		for {
			select {
			case <-blocks:
			case <-done:
				return
			case <-time.After(stuckAfter):
				debug.SetTraceback("all")
				panic("virtual time has stopped. Replay: " + p.command())
			}
		}
	}()
	synctest.Test(t, func(*testing.T) {
		r = simulate(p, func() {
			select {
			case blocks <- struct{}{}:
			default:
			}
		})
	})
	return r
}

// command returns the command that runs a plan again.
func (p *plan) command() string {
	kept := []string{"none"}
	for i, e := range p.events {
		kept = append(kept[:i], strconv.Itoa(e.number))
	}
	return fmt.Sprintf("go test ./testnet/simulator -run TestSeeds -seeds %d -events %s -shrink=false", p.seed, strings.Join(kept, ","))
}

// totals sums the results of many runs.
type totals struct {
	mu        sync.Mutex
	runs      int
	simulated time.Duration
	counts    map[string]int
}

// newTotals lists everything that runs should reach, so that the report shows what they have missed.
func newTotals() *totals {
	t := &totals{counts: make(map[string]int)}
	for _, k := range slices.Concat(kinds, operationKinds, otherNodeKinds, []kind{abuseKind, hastyKind, absentPayerKind, brokenLinksKind}) {
		t.counts["event: "+k.name] = 0
	}
	for _, a := range actions {
		t.counts["action: "+a.name] = 0
	}
	for _, code := range fastpay.Codes() {
		t.counts["code: "+string(code)] = 0
	}
	return t
}

func (t *totals) add(r result) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs++
	t.simulated += r.simulated
	for name, n := range r.counts {
		t.counts[name] += n
	}
}

func (t *totals) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d seeds, %s of simulated time\n", t.runs, t.simulated.Round(time.Second))
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		fmt.Fprintf(&b, "%9d  %s\n", t.counts[name], name)
	}
	return b.String()
}

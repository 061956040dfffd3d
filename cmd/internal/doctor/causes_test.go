//go:build e2e

package doctor_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/doctor"
)

// causedElsewhere returns the findings that this test cannot provoke, because only root can change a file's owner.
func causedElsewhere() []doctor.Finding {
	return []doctor.Finding{
		doctor.Permissions([]doctor.Private{{Path: "config.toml", Mode: 0o600, Owner: "root"}})[0],
	}
}

// Every yellow or red finding is provoked in a real home, chain or network. A new finding needs its own cause.
func TestEveryFindingHasACause(t *testing.T) {
	var mu sync.Mutex
	var found []doctor.Finding
	causes := append(stoppedCauses(), runningCauses()...)
	judged := append(measuredCauses(), conditionCauses()...)
	t.Run("caused", func(t *testing.T) {
		for i, c := range append(slices.Clip(causes), judged...) {
			t.Run(c.check+" "+c.measured, func(t *testing.T) {
				t.Parallel()
				w := newFixture(t, c.chain)
				c.do(w)
				findings := w.examine()
				for _, f := range findings {
					if f.Check == c.check && f.Level == c.level && strings.Contains(f.Measured, c.measured) {
						mu.Lock()
						if i < len(causes) {
							found = append(found, f)
						}
						mu.Unlock()
						return
					}
				}
				t.Errorf("no %s finding of %s measured %q: %+v", c.level, c.check, c.measured, findings)
			})
		}
		for level, took := range map[doctor.Level]time.Duration{doctor.Yellow: 30 * time.Millisecond, doctor.Red: 300 * time.Millisecond} {
			t.Run("sync "+took.String(), func(t *testing.T) {
				dir := t.TempDir()
				synctest.Test(t, func(t *testing.T) {
					f := doctor.SyncOn(dir, func() { time.Sleep(took) })
					if f.Level != level || !strings.Contains(f.Measured, took.String()+" (median)") {
						t.Errorf("%+v", f)
					}
					mu.Lock()
					defer mu.Unlock()
					found = append(found, f)
				})
			})
		}
	})
	if t.Failed() || len(found) < len(causes)+2 {
		return // coverage can be checked only if all causes ran
	}
	kinds := kindsOf(t)
	for _, f := range append(found, causedElsewhere()...) {
		if n := kinds.match(&f); n != 1 {
			t.Errorf("%d calls of bad match the finding %+v: give each its own text", n, f)
		}
	}
	for _, k := range kinds {
		if !k.covered {
			t.Errorf("%s: no test causes this %s finding", k.at, k.level)
		}
	}
}

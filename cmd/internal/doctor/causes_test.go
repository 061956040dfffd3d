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

// causedElsewhere are findings that no test causes: only root can give a file to another user.
func causedElsewhere() []doctor.Finding {
	return []doctor.Finding{
		doctor.Permissions([]doctor.Private{{Path: "config.toml", Mode: 0o600, Owner: "root"}})[0],
	}
}

// Each finding that is not green is found in a home, a
// chain or a network where its cause was brought about. A finding that is added needs a
// row of its own.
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
		return // some rows alone say nothing of the others
	}
	kinds := kindsOf(t)
	for _, f := range append(found, causedElsewhere()...) {
		if n := kinds.match(&f); n != 1 {
			t.Errorf("%d places of the package make the finding %+v: let each say something else", n, f)
		}
	}
	for _, k := range kinds {
		if !k.covered {
			t.Errorf("%s: no test causes this %s finding", k.at, k.level)
		}
	}
}

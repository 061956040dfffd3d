package doctor_test

import (
	"testing"
	"time"
)

// patience is when a test gives up: far beyond what it waits for on any machine.
const waitLimit = 2 * time.Minute

// waitFor looks until a condition holds.
func waitFor(t *testing.T, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > waitLimit {
			t.Fatalf("what is waited for did not come within %s", waitLimit)
		}
	}
}

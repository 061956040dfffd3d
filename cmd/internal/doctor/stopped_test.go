package doctor_test

import (
	"testing"
	"time"
)

// waitLimit is far longer than any wait takes on a slow machine.
const waitLimit = 2 * time.Minute

// waitFor polls until a condition holds.
func waitFor(t *testing.T, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > waitLimit {
			t.Fatalf("the condition was not met within %s", waitLimit)
		}
	}
}

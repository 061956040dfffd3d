// Package suite sizes tests that run in both test suites: the default one, and the full one that the
// build tag e2e selects.
package suite

// Seeds returns how many seeds a randomized test runs: all with the build tag e2e, and otherwise one.
func Seeds(all uint64) uint64 {
	if e2e {
		return all
	}
	return 1
}

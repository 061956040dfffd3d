// Package prometheustest runs Prometheus for tests. Those tests have the build tag e2e, and fail
// without Prometheus.
package prometheustest

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// Path returns the path of prometheus or promtool, and fails the test if the program is not in PATH.
func Path(t testing.TB, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	require.NoError(t, err, "install the Debian package prometheus, or put %s in PATH", program)
	return path
}

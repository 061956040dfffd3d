//go:build e2e

package examples_test

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestPackages packs the npm packages, installs them outside the checkout, and runs the programs
// of the tutorials. The tests themselves are in TypeScript, which drives the browser.
func TestPackages(t *testing.T) {
	need(t, cmp.Or(os.Getenv("ALLEGRO_CHROMIUM"), "/usr/bin/chromium-headless-shell"), "install the Debian package chromium-headless-shell")
	for _, program := range []string{"npm", "git", "curl", "jq"} {
		need(t, program, "install the Debian package "+program)
	}
	runNodeTests(t, "packages/installed.e2e.ts", 2*testTimeout)
}

// TestPackageReceivesBursts passes 10,000 payments through the npm wallet's receive. The aggregator's rate limit makes
// that take at least 100 s.
func TestPackageReceivesBursts(t *testing.T) {
	t.Parallel()
	runNodeTests(t, "packages/receive.e2e.ts", 15*time.Minute)
}

// runNodeTests runs a test file of aggregator/web with the program of this checkout.
func runNodeTests(t *testing.T, file string, timeout time.Duration) {
	t.Helper()
	const web = "../../aggregator/web/"
	node := need(t, web+"node_modules/.bin/node", "run npm ci --ignore-scripts in aggregator/web")
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	program := filepath.Join(t.TempDir(), "allegro")
	out, err := exec.CommandContext(ctx, "go", "run", "-exec", "cp", "../../cmd/allegro", program).CombinedOutput() // go run caches the linked program
	require.NoError(t, err, string(out))

	cmd := exec.CommandContext(ctx, node, "--test", web+file)
	cmd.Env = append(os.Environ(), "ALLEGRO="+program)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	out, err = cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	t.Logf("%s", out)
}

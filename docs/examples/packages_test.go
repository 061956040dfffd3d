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
	const web = "../../aggregator/web/"
	node := need(t, web+"node_modules/.bin/node", "run npm ci --ignore-scripts in aggregator/web")
	need(t, cmp.Or(os.Getenv("ALLEGRO_CHROMIUM"), "/usr/bin/chromium-headless-shell"), "install the Debian package chromium-headless-shell")
	for _, program := range []string{"npm", "git", "curl", "jq"} {
		need(t, program, "install the Debian package "+program)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*testTimeout)
	defer cancel()
	program := filepath.Join(t.TempDir(), "allegro")
	out, err := exec.CommandContext(ctx, "go", "run", "-exec", "cp", "../../cmd/allegro", program).CombinedOutput() // go run caches the linked program
	require.NoError(t, err, string(out))

	cmd := exec.CommandContext(ctx, node, "--test", web+"packages/installed.e2e.ts")
	cmd.Env = append(os.Environ(), "ALLEGRO="+program)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	out, err = cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	t.Logf("%s", out)
}

//go:build e2e

package web_test

import (
	"cmp"
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/stretchr/testify/require"
)

var (
	shots       = flag.String("shots", "", "write a screenshot of every screen to `DIR`")
	readmeShots = flag.String("readme-shots", "", "write the screenshots of the README to `DIR`")
)

// browserTimeout bounds all browser tests on a busy machine. On an idle one they take a few minutes.
const browserTimeout = 15 * time.Minute

// chromium is the browser: ALLEGRO_CHROMIUM, or Debian's headless shell, which takes two thirds of the time of the full
// browser.
var chromium = cmp.Or(os.Getenv("ALLEGRO_CHROMIUM"), "/usr/bin/chromium-headless-shell")

// TestPageInABrowser runs the tests in e2e, which drive the page in a real browser. They use a real demo, a testnet of
// processes whose aggregator is killed, and a fake aggregator for states that a healthy network does not reach.
func TestPageInABrowser(t *testing.T) {
	node := need(t, "node_modules/.bin/node", "run npm ci in aggregator/web")
	need(t, "node_modules/playwright-core", "run npm ci in aggregator/web")
	need(t, chromium, "install the Debian package chromium-headless-shell")

	ctx, cancel := context.WithTimeout(t.Context(), browserTimeout)
	defer cancel()
	program := filepath.Join(t.TempDir(), "allegro")
	out, err := exec.CommandContext(ctx, "go", "run", "-exec", "cp", "../../cmd/allegro", program).CombinedOutput() // go run caches the linked program
	require.NoError(t, err, string(out))

	tls := t.TempDir()
	p2ptest.WriteCertificate(t, filepath.Join(tls, "fullchain.pem"), filepath.Join(tls, "privkey.pem"), "127.0.0.1")

	scripts, err := filepath.Glob("e2e/*.e2e.ts")
	require.NoError(t, err)
	require.NotEmpty(t, scripts)
	// Run three at a time: each has its own browser and network, and uses real time.
	cmd := exec.CommandContext(ctx, node, append([]string{"--test", "--test-reporter=spec", "--test-concurrency=3"}, scripts...)...)
	cmd.Env = append(os.Environ(), "NODE_COMPILE_CACHE="+t.TempDir(), "ALLEGRO="+program, "ALLEGRO_TLS="+tls, "ALLEGRO_CHROMIUM="+chromium, "ALLEGRO_SHOTS="+absolute(t, *shots), "ALLEGRO_README_SHOTS="+absolute(t, *readmeShots))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it stops its children
	cmd.WaitDelay = 10 * time.Second
	out, err = cmd.CombinedOutput()
	results, failures, _ := strings.Cut(string(out), "✖ failing tests:")
	if err != nil { // print failures first, because a long log may be truncated
		t.Errorf("tests in the browser failed: %v%s", cmp.Or(ctx.Err(), err), noise.ReplaceAllString(failures, ""))
	}
	t.Log(results)
}

// noise matches the parts of node's failure output that add nothing: empty lines, stack frames outside the tests, and
// error fields that repeat the message.
var noise = regexp.MustCompile(`(?m)\n *$|(\n +at .*(node:|node_modules|<anonymous>\)).*)? \{\n    (generatedMessage|log|name):(?s:.*?)\n  \}$|\n +at .*(node:|node_modules|<anonymous>\)).*`)

// need returns the absolute path of a required file, and fails the test if it is missing.
func need(t *testing.T, path, remedy string) string {
	t.Helper()
	path = absolute(t, path)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%v: %s", err, remedy)
	}
	return path
}

// absolute returns an absolute path, or "" for "".
func absolute(t *testing.T, path string) string {
	t.Helper()
	if path == "" {
		return ""
	}
	path, err := filepath.Abs(path)
	require.NoError(t, err)
	return path
}

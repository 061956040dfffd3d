//go:build e2e

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/stretchr/testify/require"
)

var execStart = regexp.MustCompile(`(?m)^ExecStart=(/usr/local/bin/allegro) (.*)$`)

// systemd accepts the unit, and its command line is valid for every role.
func TestSystemdUnit(t *testing.T) {
	const unit = "allegro@.service"
	data, err := os.ReadFile(filepath.Join("..", "packaging", "systemd", unit))
	require.NoError(t, err)
	start := execStart.FindStringSubmatch(string(data))
	require.NotNil(t, start)
	for _, role := range []string{"validator", "client", "aggregator"} {
		args := strings.Fields(strings.ReplaceAll(start[2], "%i", role))
		home := filepath.Join(t.TempDir(), "none")
		require.Equal(t, []string{"--home", "/var/lib/allegro/" + role}, args[len(args)-2:])
		args[len(args)-1] = home
		command(t, nil, args...).expect(t, cli.ExitUsage, home+" is not a peer's home directory")
	}

	// A peer whose home is in use is restarted until the other process has exited.
	require.Contains(t, string(data), fmt.Sprintf("\nRestartPreventExitStatus=%d\n", cli.ExitUsage))
	require.NotEqual(t, cli.ExitUsage, cli.ExitInUse)

	require.NotRegexp(t, `(?m)^MemoryDenyWriteExecute`, string(data), "it kills a delivery.command that runs in Node")

	analyze := debianTool(t, "systemd-analyze", "systemd")
	program, err := os.Executable() // verify looks for the program
	require.NoError(t, err)
	dir := t.TempDir()
	text := strings.ReplaceAll(string(data), start[1], program)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "allegro@validator.service"), []byte(text), 0o644))
	out, err := exec.CommandContext(t.Context(), analyze, "verify", "--man=no", filepath.Join(dir, "allegro@validator.service")).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Empty(t, string(out))
}

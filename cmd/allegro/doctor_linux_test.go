//go:build e2e

package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/stretchr/testify/require"
)

// doctor reports low disk space. The test mounts a small file system on data/ that only the command sees, so it
// requires mount namespaces.
func TestDoctorFindsLittleSpace(t *testing.T) {
	unshare := debianTool(t, "unshare", "util-linux")
	spaces := []string{"--map-root-user", "--mount"}
	if out, err := exec.CommandContext(t.Context(), unshare, append(spaces, "true")...).CombinedOutput(); err != nil {
		t.Fatalf("this test requires mount namespaces: %v: %s", err, out)
	}
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), "alice")
	command(t, nil, "init", "--role", "client", "--home", dir).expect(t, cli.ExitOK)
	for size, want := range map[string]string{
		"100m": "red space 0.1 GiB are free",
		"2g":   "yellow space 2.0 GiB are free",
	} {
		cmd := exec.CommandContext(t.Context(), unshare, append(spaces, "sh", "-c", `mount -t tmpfs -o "size=$1" none "$2/data" && exec "$3" doctor --home "$2"`, "sh", size, dir, program)...)
		out, err := cmd.Output()
		var exit *exec.ExitError
		require.True(t, errors.As(err, &exit) && exit.ExitCode() == cli.ExitInternal, "%v: a home without a network file is red", err)
		require.Contains(t, strings.Join(strings.Fields(string(out)), " "), want, "%s", out)
	}
}

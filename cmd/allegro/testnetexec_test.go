//go:build e2e

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/stretchr/testify/require"
)

// testnet exec exits with its command's exit code, even if a signal killed the command. Here standard output is closed,
// as head would close it.
func TestTestnetExecEndsAsItsCommand(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "net")
	program, err := exec.LookPath("allegro")
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), program, "testnet", "--dir", dir, "init", "--validators", "1", "--clients", "alice", "--aggregators", "0").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, tt := range []struct {
		words []string
		want  int
	}{
		{[]string{"version"}, 128 + 13}, // SIGPIPE
		{[]string{"id", "--nonsense"}, cli.ExitUsage},
	} {
		r, w, err := os.Pipe()
		require.NoError(t, err)
		require.NoError(t, r.Close())
		cmd := exec.CommandContext(t.Context(), program, append([]string{"testnet", "--dir", dir, "exec", "alice", "--"}, tt.words...)...)
		cmd.Stdout = w
		var exit *exec.ExitError
		require.True(t, errors.As(cmd.Run(), &exit), "%v", tt.words)
		require.Equal(t, tt.want, exit.ExitCode(), "%v", tt.words)
		require.NoError(t, w.Close())
	}
	out, err = exec.CommandContext(t.Context(), program, "testnet", "--dir", dir, "exec", "alice", "--", "pay", "--to", "bob", "--amount", "1").CombinedOutput()
	var exit *exec.ExitError
	require.True(t, errors.As(err, &exit))
	require.Equal(t, cli.ExitUnreachable, exit.ExitCode())
	require.Equal(t, "allegro: this testnet is not running\n  hint: allegro testnet --dir "+dir+" up starts it\n", string(out))
	command(t, nil, "testnet", "--dir", dir, "exec", "alice", "pay", "--to", "bob").expect(t, cli.ExitUsage,
		"flag provided but not defined: -to", "put -- before the command: allegro testnet exec alice -- pay", "allegro testnet exec --help")
}

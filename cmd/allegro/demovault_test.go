//go:build e2e

package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/demo"
)

// Alice makes her four attempts to take back the money, in one process and with separate processes. None succeeds.
func TestDemoInAVault(t *testing.T) {
	t.Parallel()
	for _, ofProcesses := range []bool{false, true} {
		cmd := exec.CommandContext(t.Context(), "allegro", "demo", "--vault", "--once", "--block-time", "2s", "-o", "json")
		if ofProcesses {
			cmd.Args = append(cmd.Args, "--processes")
		}
		var prose strings.Builder
		cmd.Stderr = &prose
		out, err := cmd.Output()
		text := prose.String()
		// On a busy machine a block may come before a QC, which is not a failure.
		require.Contains(t, []int{cli.ExitOK, cli.ExitDeadline}, cmd.ProcessState.ExitCode(), "%v\n%s", err, text)
		var doc demo.Document
		decodeOne(t, string(out), &doc)
		require.Equal(t, map[string]string{"alice": "5000000", "bob": "5000000", "carol": "15000000"}, doc.Balances, text)
		require.Contains(t, text, "Alice tries to take back the money")
		require.Len(t, doc.Attempts, 4, text)
		for i, want := range []struct{ always, ahead string }{
			{"an ordinary transfer: it reverted", ": the money is not in that account"},
			{"an exit: it pays out", " the remaining balance in 12 hours, long after the payment"},
			{"T2 without its parent: the vault ", "skipped it, and settled it after its parent"},
			{"a second payment for the same slot: all validators refused it", " (EQUIVOCATION), and the vault requires their votes"},
		} {
			if doc.Attempts[i].Ahead {
				require.Contains(t, text, want.always+want.ahead+"\n")
				continue
			}
			require.True(t, ofProcesses, "validators in the demo's own process wait for her:\n%s", text)
			require.Regexp(t, want.always+`.* \(not ahead of the payment\)\n`, text)
		}
	}
}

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

// With --fee the demo shows the fees, and its balances account for them exactly.
func TestDemoWithFees(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]struct{ fee, balance, text string }{
		"--lane payment":             {"13000", "4987000", "Alice $0.013 for T1 · Bob $0.013 for T2"},
		"--lane payment --processes": {"13000", "4987000", "Alice $0.013 for T1 · Bob $0.013 for T2"},
		"--vault --processes":        {"3000", "4997000", "Alice $0.003 for T1 · Bob $0.003 for T2"},
	} {
		cmd := exec.CommandContext(t.Context(), "allegro", strings.Fields("demo --fee --once --block-time 2s -o json "+flags)...)
		var prose strings.Builder
		cmd.Stderr = &prose
		out, err := cmd.Output()
		// On a busy machine a block may come before a QC, which is not a failure.
		require.Contains(t, []int{cli.ExitOK, cli.ExitDeadline}, cmd.ProcessState.ExitCode(), "%s: %v\n%s", flags, err, &prose)
		var doc demo.Document
		decodeOne(t, string(out), &doc)
		require.Equal(t, map[string]string{"alice": want.balance, "bob": want.balance, "carol": "15000000"}, doc.Balances, flags)
		require.Equal(t, []string{want.fee, want.fee}, []string{doc.Payments[0].Fee, doc.Payments[1].Fee}, flags)
		require.Contains(t, prose.String(), want.text)
	}
}

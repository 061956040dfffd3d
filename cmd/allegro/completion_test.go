//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// debianTool returns the path of a program, and fails the test if its Debian package is missing.
func debianTool(t *testing.T, name, pkg string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	needsDebian(t, err, pkg)
	return path
}

// needsDebian fails the test if a Debian package is missing.
func needsDebian(t *testing.T, missing error, pkg string) {
	t.Helper()
	require.NoError(t, missing, "install the Debian package %s", pkg)
}

// Each shell's script completes commands, subcommands and flags. PowerShell is not tested, because Debian lacks it.
func TestCompletionInShells(t *testing.T) {
	cases := []struct{ words, want string }{
		{"allegro ver", "version"},
		{"allegro qc ver", "verify"},
		{"allegro init --rol", "--role"},
		{"allegro validator run --", "--listen"},
	}
	const bashCompletion = "/usr/share/bash-completion/bash_completion" // the bash script depends on it
	for _, shell := range []struct {
		name, pkg string
		args      []string
		setup     string
		complete  string // TYPED stands for the typed words, of which the last is incomplete
	}{
		{"bash", "bash", []string{"--norc", "-c"}, ". " + bashCompletion + " && . <(allegro completion bash)", `
			COMP_LINE="TYPED" COMP_POINT=${#COMP_LINE} COMP_WORDS=($COMP_LINE) COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
			__allegro_bash_autocomplete
			printf '%s\n' "${COMPREPLY[@]}"`},
		// The menu needs a terminal, so print its entries instead.
		{"zsh", "zsh", []string{"-f", "-c"}, "autoload -Uz compinit && compinit -D && . <(allegro completion zsh)", `
			_describe() { print -l -- "${(@P)2}" }
			words=(TYPED)
			_allegro`},
		{"fish", "fish", []string{"--no-config", "-c"}, "allegro completion fish | source", `complete -C "TYPED"`},
	} {
		t.Run(shell.name, func(t *testing.T) {
			path := debianTool(t, shell.name, shell.pkg)
			if shell.name == "bash" {
				_, err := os.Stat(bashCompletion)
				needsDebian(t, err, "bash-completion")
			}
			script := shell.setup
			for _, c := range cases {
				script += "\necho '== " + c.words + "'\n" + strings.ReplaceAll(shell.complete, "TYPED", c.words)
			}
			cmd := exec.CommandContext(t.Context(), path, append(shell.args, script)...)
			cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, "%s", out)
			for _, c := range cases {
				_, shown, _ := strings.Cut(string(out), "== "+c.words+"\n")
				shown, _, _ = strings.Cut(shown, "== ")
				found := false
				for line := range strings.Lines(shown) {
					token, _, _ := strings.Cut(strings.ReplaceAll(strings.TrimSpace(line), "\t", ":"), ":")
					found = found || token == c.want
				}
				require.True(t, found, "%q is not completed to %s:\n%s", c.words, c.want, out)
			}
		})
	}
}

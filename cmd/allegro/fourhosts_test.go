//go:build e2e

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// playedByNetns marks the blocks in docs/operators.md and docs/runbook.md that show output of testnet/netns.sh.
const playedByNetns = "played by testnet/netns.sh"

// TestFourHosts runs testnet/netns.sh, which simulates four networked hosts. The marked commands in docs/operators.md
// and docs/runbook.md must appear in its transcript in the same order, with matching output. The test requires network
// namespaces.
func TestFourHosts(t *testing.T) {
	t.Parallel() // mostly waits

	program, err := exec.LookPath("allegro") // installed by TestMain
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "bash", "../../testnet/netns.sh")
	cmd.Env = append(os.Environ(), "ALLEGRO="+program)
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err)
	if reason, skipped := strings.CutPrefix(string(out), "SKIPPED: "); skipped {
		t.Fatal(reason)
	}
	played := transcript(string(out))
	printedAs, shownAs := make(map[string]string), make(map[string]string) // maps hashes between the document and the script
	shown := 0
	for _, b := range slices.Concat(consoleBlocks(t, "../../docs/operators.md"), consoleBlocks(t, "../../docs/runbook.md")) {
		if b.marker != playedByNetns {
			continue
		}
		for _, c := range b.commands() {
			shown++
			typed := commandShape(c.text)
			for len(played) > 0 && (played[0].host != c.host || !typed.MatchString(played[0].text)) {
				played = played[1:]
			}
			require.NotEmpty(t, played, "%s, line %d: testnet/netns.sh does not run this command, or not in this order: %s$ %s", b.heading, c.line, c.host, c.text)
			p := played[0]
			played = played[1:]
			text, printed := c.text, p.text
			if len(c.output) > 0 {
				text += "\n" + strings.Join(c.output, "\n")
				printed += "\n" + strings.Join(p.output, "\n")
			}
			shape := shapeOf(text, false)
			require.Regexp(t, shape, printed, "%s, line %d: the output of %s does not match the document", b.heading, c.line, c.text)
			hashes := shape.FindStringSubmatch(printed)[1:]
			for i, hash := range fullHash.FindAllString(text, -1) {
				if printedAs[hash] == "" && shownAs[hashes[i]] == "" {
					printedAs[hash], shownAs[hashes[i]] = hashes[i], hash
				}
				require.Equal(t, printedAs[hash], hashes[i], "%s, line %d: %s is of another payment", b.heading, c.line, hash)
			}
		}
	}
	require.Greater(t, shown, 10)
}

// Without user namespaces, root can still run testnet/netns.sh. If both ways are refused, the skip message gives both
// reasons. The test uses stub programs, because it cannot make a machine refuse only one way.
func TestFourHostsInEitherWay(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, unshare, want string }{
		{"a user namespace", `echo "$@"`,
			"--map-root-user --net --mount --pid --fork --kill-child --mount-proc bash testnet/netns.sh inside\n"},
		{"root alone", `[ "$1" != --map-root-user ] || { echo "unshare: No space left on device" >&2; exit 1; }; echo "$@"`,
			"--net --mount --pid --fork --kill-child --mount-proc bash testnet/netns.sh inside\n"},
		{"neither", `echo "unshare: refused"; [ "$1" = --net ] || echo "in a user namespace"; exit 1`,
			"SKIPPED: four hosts: this machine allows no network namespaces, neither in a user namespace (unshare: refused, in a user namespace) nor to user somebody without one (unshare: refused)\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			programs := t.TempDir()
			for name, text := range map[string]string{"unshare": tt.unshare, "id": "echo somebody", "go": "", "ip": "", "jq": ""} {
				require.NoError(t, os.WriteFile(filepath.Join(programs, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700))
			}
			cmd := exec.CommandContext(t.Context(), "bash", "../../testnet/netns.sh")
			cmd.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.Equal(t, tt.want, string(out))
		})
	}
}

// transcript parses the output of testnet/netns.sh into commands and their output. Headings start with #, and
// background commands end with &.
func transcript(out string) []shownCommand {
	var b docBlock
	for _, line := range strings.Split(out, "\n") {
		if !strings.HasPrefix(line, "# ") {
			b.lines = append(b.lines, strings.TrimSuffix(line, " &"))
		}
	}
	return b.commands()
}

// hexNumber matches an address or a hash.
var hexNumber = regexp.MustCompile(`0x[0-9a-fA-F]+`)

// commandShape returns a pattern that matches a command with any addresses and hashes.
func commandShape(text string) *regexp.Regexp {
	var literal []string
	for _, part := range hexNumber.Split(text, -1) {
		literal = append(literal, regexp.QuoteMeta(part))
	}
	return regexp.MustCompile(`^` + strings.Join(literal, hexNumber.String()) + `$`)
}

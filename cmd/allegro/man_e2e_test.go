//go:build e2e

package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mandoc warns only about the missing date, which release builds set.
func TestManualIsGoodRoff(t *testing.T) {
	mandoc := debianTool(t, "mandoc", "mandoc")
	dir, pages := manual(t)
	var files []string
	for name := range pages {
		files = append(files, filepath.Join(dir, name+".1"))
	}
	out, _ := exec.CommandContext(t.Context(), mandoc, append([]string{"-T", "lint", "-W", "warning"}, files...)...).CombinedOutput() // the missing date also makes it fail
	for line := range strings.Lines(string(out)) {
		require.Contains(t, line, "missing date")
	}
}

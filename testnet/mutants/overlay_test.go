package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const sample file = "sample.go"

const sampleText = `package sample

func f(a, b int) int {
	if a > 0 || b > 0 && a < b {
		g(a)
	}
	switch {
	case a == 1:
		g(b)
	}
	return a + b
}

func g(a int) bool { return a > 0 }
`

func writeSample(t *testing.T) (root string) {
	root = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(root, string(sample)), []byte(sampleText), 0o600))
	return root
}

func TestEdits(t *testing.T) {
	for _, tt := range []struct {
		name     string
		edits    []edit // of the mutants a, b and c
		old, new string
	}{
		{"never", []edit{sample.never("f", "b > 0")}, "b > 0", `mutated("a", false, b > 0)`},
		{"always", []edit{sample.always("g", "a > 0")}, "return a > 0", `return mutated("a", true, a > 0)`},
		{"replace", []edit{sample.replace("f", "a + b", "a")}, "a + b", `mutated("a", a, a + b)`},
		{"skip", []edit{sample.skip("f", "g(b")}, "g(b)", `if !mutant("a") { g(b) }`},
		{"before", []edit{sample.before("f", "return", "a++")}, "return a +", `if mutant("a") { a++ }; return a +`},
		{"first", []edit{sample.first("f", "a++;\nb++")}, "if a >", `if mutant("a") { a++; b++ }; if a >`},
		{"one condition twice", []edit{sample.never("f", "a == 1"), sample.always("f", "a == 1")},
			"a == 1", `mutated("a", false, mutated("b", true, a == 1))`},
		{"nested", []edit{
			sample.never("f", "b > 0"), sample.replace("f", "a < b", "true"), sample.always("f", "b > 0 && a < b"),
		}, "b > 0 && a < b", `mutated("c", true, mutated("a", false, b > 0) && mutated("b", true, a < b))`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var mutants []mutant
			for i, e := range tt.edits {
				mutants = append(mutants, behavior("abc"[i:i+1], "", e))
			}
			sources, err := mutate(writeSample(t), mutants)
			require.NoError(t, err)
			require.Equal(t, strings.Replace(sampleText, tt.old, tt.new, 1), string(sources[sample]))
		})
	}
}

func TestEditMustMatchOnce(t *testing.T) {
	root := writeSample(t)
	for _, tt := range []struct {
		edit edit
		want string
	}{
		{sample.never("f", "a > 1"), "matches 0 times"},
		{sample.never("f", "a > 0 || b > 0"), "matches 0 times"}, // not an expression
		{sample.never("h", "a > 0"), "matches 0 times"},
		{sample.skip("f", "g("), "matches 2 times"},
		{file("missing.go").first("f", "return"), "missing.go"},
	} {
		_, err := mutate(root, []mutant{behavior("stale", "", tt.edit)})
		require.ErrorContains(t, err, "mutant stale")
		require.ErrorContains(t, err, tt.want)
	}
}

func TestOverlay(t *testing.T) {
	root := writeSample(t)
	name, err := writeOverlay(t.Context(), root, t.TempDir(), []mutant{behavior("a", "", sample.never("g", "a > 0"))})
	require.NoError(t, err)
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	var overlay struct{ Replace map[string]string }
	require.NoError(t, json.Unmarshal([]byte(read(name)), &overlay))
	require.Len(t, overlay.Replace, 2)
	original := filepath.Join(root, string(sample))
	require.Equal(t, sampleText, read(original))
	require.Contains(t, read(overlay.Replace[original]), `mutated("a", false`)
	require.Equal(t, "package sample\n"+switchSource, read(overlay.Replace[filepath.Join(root, "mutant_switch.go")]))
}

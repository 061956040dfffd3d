package examples_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// rows returns the rows of integrators.md that have a code, its meaning, and then cells that match a pattern.
func rows(t *testing.T, cells string) (all [][]string) {
	t.Helper()
	text, err := os.ReadFile("../integrators.md")
	require.NoError(t, err)
	for _, m := range regexp.MustCompile(`(?m)^\| ([A-Z_]+) \| [^|]+ \| `+cells+` \|$`).FindAllStringSubmatch(string(text), -1) {
		all = append(all, m[1:])
	}
	return all
}

// The table of HTTP error codes lists every code of the API except the demo's.
func TestTableOfHTTPCodesIsTheAPIs(t *testing.T) {
	status := make(map[string]int)
	for n := 100; n < 600; n++ {
		status["Status"+strings.NewReplacer(" ", "", "-", "").Replace(http.StatusText(n))] = n
	}
	paths, err := filepath.Glob("../../aggregator/httpapi/*.go")
	require.NoError(t, err)
	kit, err := filepath.Glob("../../internal/httpkit/*.go")
	require.NoError(t, err)
	var code string
	for _, path := range append(paths, kit...) {
		if !strings.HasSuffix(path, "_test.go") {
			data, err := os.ReadFile(path)
			require.NoError(t, err)
			code += string(data)
		}
	}
	names := make(map[string]string) // of the constants
	for _, m := range regexp.MustCompile(`(?m)^\t([A-Z]\w+) += "([A-Z_]+)"$`).FindAllStringSubmatch(code, -1) {
		names[m[1]] = m[2]
	}
	want := make(map[string]bool)
	for _, m := range regexp.MustCompile(`Status: http\.(\w+), Code: (\w+)`).FindAllStringSubmatch(code, -1) {
		if name := names[m[2]]; name != "" && !strings.Contains(name, "DEMO") {
			want[fmt.Sprintf("%s %d", name, status[m[1]])] = true
		}
	}
	documented := make(map[string]bool)
	for _, row := range rows(t, `(yes|no) \| (\d+)`) {
		documented[row[0]+" "+row[2]] = true
	}
	require.Equal(t, want, documented)
}

// The TypeScript wallet retries exactly the codes that are retryable.
func TestTypeScriptHasTheRetryableCodes(t *testing.T) {
	var want, has []string
	for _, code := range fastpay.Codes() {
		if fastpay.Classify(code).Retryable {
			want = append(want, string(code))
		}
	}
	for _, row := range rows(t, `(yes|no) \| \d+`) {
		if row[1] == "yes" {
			want = append(want, row[0])
		}
	}
	text, err := os.ReadFile("../../aggregator/web/packages/wallet/http.ts")
	require.NoError(t, err)
	list := regexp.MustCompile(`RETRYABLE = \[([^\]]+)\]`).FindStringSubmatch(string(text))
	require.NotNil(t, list)
	for _, m := range regexp.MustCompile(`'([A-Z_]+)'`).FindAllStringSubmatch(list[1], -1) {
		has = append(has, m[1])
	}
	slices.Sort(want)
	slices.Sort(has)
	require.Equal(t, want, has)
}

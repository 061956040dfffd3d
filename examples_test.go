package allegro_test

import (
	"go/doc"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// noExample lists the public packages without an Example, and the reason for each.
var noExample = map[string]string{
	"docs/examples/peer":                "it is an example",
	"aggregator/httpapi/httpapitest":    "it requires virtual time, which an Example cannot use",
	"p2p/p2ptest":                       "it requires virtual time, which an Example cannot use",
	"tempo/anvil/anviltest":             "its functions take a testing.TB",
	"testnet/prometheus/prometheustest": "its functions take a testing.TB",
	"tempo/anvil":                       "it starts an external program that may not be installed",
	"tempo/devnode":                     "it starts an external program that may not be installed",
	"tempo/devnode/devnodetest":         "its functions take a testing.TB",
	"tempo/conformance":                 "it contains only tests",
	"tempo/anvil/onchain":               "it contains only tests",
	"testnet/search":                    "it contains only tests",
	"testnet/simulator":                 "it contains only tests",
	"testnet/processes":                 "it requires a built allegro program; allegro testnet shows its use",
}

// Every public package has a runnable example.
func TestEveryPublicPackageHasAnExample(t *testing.T) {
	out, err := exec.Command("go", "list", "-tags=e2e", "-f", `{{if .GoFiles}}{{.Name}} {{.ImportPath}} {{join .TestGoFiles " "}} {{join .XTestGoFiles " "}}{{end}}`, "./...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	public := make(map[string]bool)
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		pkg := strings.TrimPrefix(fields[1], module+"/")
		if fields[0] == "main" || strings.Contains("/"+pkg+"/", "/internal/") {
			continue
		}
		public[pkg] = true
		runnable := hasRunnableExample(t, filepath.FromSlash(pkg), fields[2:])
		reason, excepted := noExample[pkg]
		switch {
		case excepted && runnable:
			t.Errorf("%s has an Example now: take it off the list of packages without, where it stands because %s", pkg, reason)
		case !excepted && !runnable:
			t.Errorf("%s has no Example with an output: give it one in example_test.go that shows what it is for", pkg)
		}
	}
	if len(public) < 10 {
		t.Fatalf("go list found %d public packages", len(public))
	}
	for pkg := range noExample {
		if !public[pkg] {
			t.Errorf("%s is on the list of packages without an Example and is no public package", pkg)
		}
	}
}

// hasRunnableExample reports whether one of the files has an Example with an output comment. Others are only compiled.
func hasRunnableExample(t *testing.T, dir string, files []string) bool {
	t.Helper()
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range doc.Examples(file) {
			if e.Output != "" {
				return true
			}
		}
	}
	return false
}

package fastpay

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// sources parses the package's non-test files, by name.
func sources(t testing.TB) map[string]*ast.File {
	t.Helper()
	entries, err := os.ReadDir(".")
	noError(t, err)
	out := make(map[string]*ast.File)
	for _, entry := range entries {
		name := entry.Name()
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		noError(t, err)
		out[name] = file
	}
	if len(out) == 0 {
		t.Fatal("no sources found")
	}
	return out
}

// goList runs go list on a package of the module and returns its lines.
func goList(t *testing.T, args ...string) []string {
	t.Helper()
	out, err := exec.Command("go", append([]string{"list"}, args...)...).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	return strings.Fields(string(out))
}

// fastpay is pure. It imports no package for clocks, disks, networks or logging, and only these from outside the
// standard library.
func TestImportsAreTheAllowedOnes(t *testing.T) {
	const geth, voi = "github.com/ethereum/go-ethereum/", "github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	allowed := map[string]bool{}
	for _, path := range []string{
		geth + "common", geth + "common/lru", geth + "crypto", geth + "crypto/keccak", geth + "rlp", "github.com/holiman/uint256",
		"github.com/allegro-p2p/allegro/tempo/tx76", voi, voi + "/extra/cache",
		"bytes", "cmp", "crypto/ecdsa", "crypto/ed25519", "crypto/sha256", "encoding/binary", "encoding/hex", "encoding/json",
		"container/heap", "errors", "fmt", "io", "iter", "maps", "math", "math/big", "reflect", "slices", "sort", "strconv", "strings", "sync", "sync/atomic", "weak",
	} {
		allowed[path] = true
	}
	for _, path := range goList(t, "-f", `{{join .Imports "\n"}}`, ".") {
		if !allowed[path] {
			t.Errorf("fastpay imports %s", path)
		}
	}
}

// Transitive dependencies are listed by name, so that an update which adds one fails here.
func TestDependenciesAreTheAllowedModules(t *testing.T) {
	allowed := map[string]string{
		"github.com/allegro-p2p/allegro":            "fastpay and tempo/tx76",
		"github.com/ethereum/go-ethereum":           "common, crypto, rlp",
		"github.com/holiman/uint256":                "amounts",
		"golang.org/x/sys":                          "cpu features, of keccak",
		"golang.org/x/crypto":                       "keccak",
		"github.com/decred/dcrd/dcrec/secp256k1/v4": "secp256k1 without cgo",
		"github.com/oasisprotocol/curve25519-voi":   "verifying votes",
	}
	for _, pkg := range []string{".", "../tempo/tx76"} {
		for _, module := range goList(t, "-deps", "-f", "{{if .Module}}{{.Module.Path}}{{end}}", pkg) {
			if allowed[module] == "" {
				t.Errorf("%s depends on module %s", pkg, module)
			}
		}
		for _, path := range goList(t, "-deps", pkg) {
			ours := strings.HasPrefix(path, "github.com/allegro-p2p/allegro/")
			if ours && !strings.HasSuffix(path, "/fastpay") && !strings.HasSuffix(path, "/tempo/tx76") {
				t.Errorf("%s depends on %s", pkg, path)
			}
			if ours && pkg != "." && strings.HasSuffix(path, "/fastpay") {
				t.Error("tempo/tx76 knows fastpay")
			}
		}
	}
}

func TestNoGoroutinesAndNoChannels(t *testing.T) {
	for name, file := range sources(t) {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n.(type) {
			case *ast.GoStmt, *ast.ChanType, *ast.SelectStmt:
				t.Errorf("%s uses %T", name, n)
			}
			return true
		})
	}
}

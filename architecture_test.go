// These tests check which packages may import which. docs/development.md explains the layers.
package allegro_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/allegro-p2p/allegro"

// list caches the output of go list, which takes a second.
var list = sync.OnceValues(exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...").Output)

// imports returns the non-test imports of each package, keyed by its path within the module.
func imports(t *testing.T) map[string][]string {
	t.Helper()
	out, err := list()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	all := make(map[string][]string)
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if name := strings.TrimPrefix(fields[0], module+"/"); name != fields[0] {
			all[name] = fields[1:]
		}
	}
	if len(all) < 10 {
		t.Fatalf("go list found %d packages", len(all))
	}
	return all
}

// below reports whether a package is in a folder.
func below(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

// Each of these libraries may be imported only from its folders.
func TestOnlyTheOwnersImportALibrary(t *testing.T) {
	owners := []struct {
		library string
		folders []string
	}{
		{"github.com/libp2p/", []string{"p2p"}},
		{"github.com/multiformats/go-multiaddr", []string{"p2p"}},
		{"github.com/ethereum/go-ethereum/ethclient", []string{"tempo"}},
		{"github.com/ethereum/go-ethereum/rpc", []string{"tempo"}},
		{"github.com/urfave/cli/v3", []string{"cmd"}},
		{module + "/tempo/vault", []string{"tempo", "fastpay/vaultlist", "p2p", "validator", "client/vault", "testnet"}},
	}
	for pkg, imported := range imports(t) {
		for _, o := range owners {
			if slices.ContainsFunc(o.folders, func(f string) bool { return below(pkg, f) }) {
				continue
			}
			for _, path := range imported {
				if path == strings.TrimSuffix(o.library, "/") || strings.HasPrefix(path, strings.TrimSuffix(o.library, "/")+"/") {
					t.Errorf("%s imports %s: only %s may", pkg, path, strings.Join(o.folders, ", "))
				}
			}
		}
	}
}

// Imports point one way: the roles use p2p and tempo and not each other, and testnet and cmd compose the roles.
func TestFoldersImportOnlyLowerLayers(t *testing.T) {
	leaves := []string{"internal/fair", "internal/invoice", "internal/memory", "internal/parallel", "internal/printable", "internal/storekey", "internal/wake"} // import nothing of the module
	mayImport := map[string][]string{
		"tempo/tx76":         {},
		"fastpay":            {"tempo/tx76"},
		"fastpay/vaultlist":  {"fastpay", "tempo/vault"},
		"tempo":              {"tempo"},
		"p2p":                {"p2p", "fastpay", "tempo/tx76", "internal/private"},
		"p2p/peer":           {"p2p", "fastpay", "tempo"}, // shared by all roles
		"validator":          {"validator", "fastpay", "p2p", "tempo"},
		"validator/signer":   {"validator", "internal/httpkit", "fastpay", "p2p"},
		"client":             {"client", "internal", "fastpay", "p2p", "tempo"},
		"aggregator":         {"aggregator", "internal/httpkit", "fastpay", "p2p", "tempo"},
		"internal":           {"internal", "aggregator", "client", "fastpay", "p2p", "tempo"},
		"internal/invoice":   {},
		"internal/parallel":  {},
		"internal/printable": {},
		"internal/storekey":  {},
		"internal/wake":      {},
		"testnet":            {"testnet", "internal", "aggregator", "client", "fastpay", "p2p", "tempo", "validator"},
		"cmd":                {""},
		"docs":               {"docs", "client", "fastpay", "p2p", "tempo"}, // the examples use only public packages
	}
	for pkg, imported := range imports(t) {
		folder := ""
		for f := range mayImport {
			if below(pkg, f) && len(f) > len(folder) {
				folder = f
			}
		}
		if folder == "" {
			t.Errorf("%s is in no folder that the architecture names", pkg)
			continue
		}
		for _, path := range imported {
			other, ours := strings.CutPrefix(path, module+"/")
			if !ours || slices.Contains(leaves, other) && folder != "fastpay" {
				continue
			}
			if !slices.ContainsFunc(mayImport[folder], func(f string) bool { return f == "" || below(other, f) }) {
				t.Errorf("%s imports %s: a package in %s may not", pkg, other, folder)
			}
		}
	}
}

// The roles import the packages that serve a peer, so those must not import a role.
func TestServicesImportNoRole(t *testing.T) {
	all := imports(t)
	for _, pkg := range []string{"internal/control", "internal/walletapi", "internal/why"} {
		for _, role := range []string{"aggregator", "client", "validator"} {
			if slices.Contains(all[pkg], module+"/"+role) {
				t.Errorf("%s imports %s", pkg, role)
			}
		}
	}
}

// A package with many files has more than one job. fastpay stays whole, because its verified types rely on private
// fields, and so does the chain client.
func TestPackagesAreSmall(t *testing.T) {
	for pkg := range imports(t) {
		files, err := filepath.Glob(pkg + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
		if len(files) > 40 && pkg != "fastpay" && pkg != "tempo" {
			t.Errorf("%s has %d source files: split it by job", pkg, len(files))
		}
	}
}

// Programs that verify webhooks or parse payment requests link neither the network stack nor a database.
func TestVerifyingNeedsNoNetwork(t *testing.T) {
	all := imports(t)
	for _, pkg := range []string{"client/webhook", "client/request"} {
		linked := []string{pkg} // transitive imports
		for i := 0; i < len(linked); i++ {
			for _, path := range all[linked[i]] {
				name, ours := strings.CutPrefix(path, module+"/")
				switch {
				case strings.HasPrefix(path, "github.com/libp2p/"), strings.HasPrefix(path, "github.com/cockroachdb/"):
					t.Errorf("%s links %s, which %s imports", pkg, path, linked[i])
				case ours && !slices.Contains(linked, name):
					linked = append(linked, name)
				}
			}
		}
	}
}

// The shipped code uses the libraries that the project is built on.
func TestTheNamedLibrariesAreImported(t *testing.T) {
	for _, library := range []string{
		"github.com/libp2p/go-libp2p", "github.com/libp2p/go-libp2p-pubsub", "github.com/ethereum/go-ethereum",
		"github.com/multiformats/go-multiaddr", "github.com/ipfs/go-log/v2",
	} {
		used := false
		for _, imported := range imports(t) {
			used = used || slices.ContainsFunc(imported, func(path string) bool { return below(path, library) })
		}
		if !used {
			t.Errorf("no shipped package imports %s", library)
		}
	}
}

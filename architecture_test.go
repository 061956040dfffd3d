// The test of the module as a whole: which package may import which. The folders
// and their reasons are in docs/development.md.
package allegro_test

import (
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/allegro-p2p/allegro"

// list is what go list says of the module's packages, which takes a second.
var list = sync.OnceValues(exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...").Output)

// imports returns what the shipped code of each package of the module imports,
// by the package's path below the module.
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

// Whoever imports one of these outside its folders breaks a boundary.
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

// Data flows one way: from p2p and tempo to the roles, which do not know each
// other, and from there to what composes them.
func TestFoldersKnowOnlyThoseBelowThem(t *testing.T) {
	leaves := []string{"internal/storekey", "internal/wake"} // import nothing of the module
	mayImport := map[string][]string{
		"tempo/tx76":        {},
		"fastpay":           {"tempo/tx76"},
		"fastpay/vaultlist": {"fastpay", "tempo/vault"},
		"tempo":             {"tempo"},
		"p2p":               {"p2p", "fastpay", "tempo/tx76", "internal/private"},
		"p2p/peer":          {"p2p", "fastpay", "tempo"}, // what every role is made of
		"validator":         {"validator", "fastpay", "p2p", "tempo"},
		"client":            {"client", "internal", "fastpay", "p2p", "tempo"},
		"aggregator":        {"aggregator", "internal/httpkit", "fastpay", "p2p", "tempo"},
		"internal":          {"internal", "aggregator", "client", "fastpay", "p2p", "tempo"},
		"internal/storekey": {},
		"internal/wake":     {},
		"testnet":           {"testnet", "internal", "aggregator", "client", "fastpay", "p2p", "tempo", "validator"},
		"cmd":               {""},
		"docs":              {"docs", "client", "fastpay", "p2p", "tempo"}, // examples: what integrators import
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

// Who verifies what a payee's peer tells, or reads a payment request, links neither the network stack nor a
// database.
func TestVerifyingNeedsNoNetwork(t *testing.T) {
	all := imports(t)
	for _, pkg := range []string{"client/webhook", "client/request"} {
		linked := []string{pkg} // what it imports, in any number of steps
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

// What the project is built on is really used by what it ships.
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

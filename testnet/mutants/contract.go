package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The contract is compiled once with all of its mutants. Each depends on a bit of a constant, which the vault's Go
// package replaces in the compiled code when a test binary starts.

// A solidity is the path of a contract's source within the module. The text of its edits must occur once in the file.
type solidity file

const (
	vaultV2         solidity = "tempo/vault/VaultV2.sol"
	vaultV2Artifact file     = "tempo/vault/VaultV2.json"
)

// never makes a condition false.
func (f solidity) never(condition string) edit { return f.replace(condition, "false") }

// replace substitutes another value for an expression.
func (f solidity) replace(expression, with string) edit {
	return edit{file: file(f), text: expression, prefix: "(mutant($bit) ? (" + with + ") : (", suffix: "))"}
}

// placeholder is the constant's value in the source. It has no pattern by which the compiler could compute it.
const placeholder = "9e3779b97f4a7c15f39cc0605cedc8341082276bf3a27251f86c6a11d0c18e95"

// The addition of 0 keeps the optimizer from evaluating the function.
const contractSwitch = `
function mutant(uint256 bit) pure returns (bool) {
    unchecked { return (0x` + placeholder + ` + (msg.data.length >> 64)) >> bit & 1 == 1; }
}
`

// artifactSwitch is added to the vault's Go package. It takes the mutants' names by bit.
const artifactSwitch = `package vault

import (
	"fmt"
	"strings"
)

func init() {
	var active uint64
	for bit, name := range %#v {
		if mutant(name) {
			active |= 1 << bit
		}
	}
	v2 = parseArtifact([]byte(strings.ReplaceAll(string(v2JSON), "` + placeholder + `", fmt.Sprintf("%%064x", active))))
}
`

// mutateContract returns the files that mutants of the contract change or add, or nil if there is no such mutant.
func mutateContract(root string, mutants []mutant) (map[file][]byte, error) {
	mutants = slices.DeleteFunc(slices.Clone(mutants), func(m mutant) bool { return !m.editsContract() })
	if len(mutants) == 0 {
		return nil, nil
	}
	text, err := os.ReadFile(filepath.Join(root, string(vaultV2)))
	if err != nil {
		return nil, err
	}
	s := &source{text: text}
	var names []string
	for bit, m := range mutants {
		names = append(names, m.name)
		for _, e := range m.edits {
			if n := strings.Count(string(text), e.text); n != 1 {
				return nil, fmt.Errorf("mutant %s: %s: %#q matches %d times, want once", m.name, e.file, e.text, n)
			}
			start := strings.Index(string(text), e.text)
			s.wraps = append(s.wraps, wrap{start, start + len(e.text), strings.ReplaceAll(e.prefix, "$bit", strconv.Itoa(bit)), e.suffix})
		}
	}
	return map[file][]byte{
		file(vaultV2):                    append(s.rewrite(), contractSwitch...),
		"tempo/vault/mutant_artifact.go": fmt.Appendf(nil, artifactSwitch, names),
		"tempo/vault/" + switchFile:      []byte("package vault\n" + switchSource),
	}, nil
}

func (m mutant) editsContract() bool { return m.edits[0].file == file(vaultV2) }

// compileContract compiles the copy of the contract in dir, and leaves the artifact beside it.
func compileContract(ctx context.Context, root, dir string) error {
	cmd := exec.CommandContext(ctx, "go", "run", "./compile", filepath.Join(dir, strings.TrimSuffix(string(vaultV2), ".sol")))
	cmd.Dir = filepath.Join(root, filepath.Dir(string(vaultV2)))
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling the contract, which requires npm ci in tempo/vault/solc: %w\n%s", err, output)
	}
	return nil
}

//go:build e2e

package fastpay

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestVectorsAgreeWithAnIndependentProgram(t *testing.T) {
	checkWithPython(t, vectorsFile, "topic_prefix", "quorum", "nonce_key", "home", "genesis", "foreign", "restart", "tx_id", "rlp", "fastpay_tx",
		"leaves", "root", "paths", "digest", "weight", "bytes", "proposal", "succession", "gas")
}

func TestVaultVectorsAgreeWithAnIndependentProgram(t *testing.T) {
	checkWithPython(t, vaultVectorsFile, "vault", "body", "context", "tx_id", "rlp", "fastpay_tx", "root", "digest", "bytes", "successor", "proposal", "succession")
}

// checkWithPython has an independent program recompute a file of vectors from the specification. The program must
// accept the file, and must detect a change in each of the given fields.
func checkWithPython(t *testing.T, vectors string, fields ...string) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatalf("%v: install Python 3", err)
	}
	run := func(file string) ([]byte, error) {
		return exec.Command(python, "testdata/check_vectors.py", file).CombinedOutput()
	}
	if out, err := run(vectors); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text, err := os.ReadFile(vectors)
	noError(t, err)
	for _, field := range fields {
		t.Run(field, func(t *testing.T) {
			var tree map[string]any
			noError(t, json.Unmarshal(text, &tree))
			if !corrupt(tree, field) && !corrupt(tree["batch"], field) && !corrupt(tree["change"], field) {
				t.Fatalf("no field %q in the vectors", field)
			}
			changed, err := json.Marshal(tree)
			noError(t, err)
			file := filepath.Join(t.TempDir(), filepath.Base(vectors))
			noError(t, os.WriteFile(file, changed, 0o600))
			if out, err := run(file); err == nil {
				t.Errorf("a changed %s is not detected:\n%s", field, out)
			}
		})
	}
}

// corrupt changes the last value of the first field with the given name.
func corrupt(value any, field string) bool {
	switch v := value.(type) {
	case map[string]any:
		if old, ok := v[field]; ok {
			v[field] = corrupted(old)
			return true
		}
		for _, name := range []string{"committees", "lanes", "payments", "batches", "head", "hello", "qc", "change", "gas_change"} {
			if part, ok := v[name]; ok && corrupt(part, field) {
				return true
			}
		}
	case []any:
		return corrupt(v[len(v)-1], field)
	}
	return false
}

// corrupted returns a different value of the same type.
func corrupted(value any) any {
	switch v := value.(type) {
	case string:
		last := v[len(v)-1]
		return v[:len(v)-1] + string("10"[btoi(last == '1')])
	case float64:
		return v + 1
	case []any:
		return append(v[:len(v)-1:len(v)-1], corrupted(v[len(v)-1]))
	case map[string]any: // gas
		v["limit"] = corrupted(v["limit"])
		return v
	default:
		panic(fmt.Sprintf("cannot spoil a %T", value))
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

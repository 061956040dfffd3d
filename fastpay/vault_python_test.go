//go:build e2e

package fastpay

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"
)

// An independent program recomputes the vault vectors from the specification.
func TestVaultVectorsAgreeWithAnIndependentProgram(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatalf("%v: install Python 3", err)
	}
	run := func(file string) (string, error) {
		out, err := exec.Command(python, "testdata/check_vectors.py", file).CombinedOutput()
		return string(out), err
	}
	if out, err := run(vaultVectorsFile); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	text, err := os.ReadFile(vaultVectorsFile)
	noError(t, err)
	for _, field := range []string{"vault", "body", "context", "tx_id", "rlp", "fastpay_tx", "root", "digest", "bytes", "successor", "proposal", "succession"} {
		t.Run(field, func(t *testing.T) {
			var tree map[string]any
			noError(t, json.Unmarshal(text, &tree))
			if !corrupt(tree, field) && !corrupt(tree["batch"], field) && !corrupt(tree["change"], field) {
				t.Fatalf("no field %q in the vectors", field)
			}
			spoilt, err := json.Marshal(tree)
			noError(t, err)
			file := t.TempDir() + "/vault.json"
			noError(t, os.WriteFile(file, spoilt, 0o600))
			if out, err := run(file); err == nil {
				t.Errorf("a changed %s is not found:\n%s", field, out)
			}
		})
	}
}

//go:build e2e

package fastpay

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// An independent program recomputes the vectors from the specification.
func TestVectorsAgreeWithAnIndependentProgram(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatalf("%v: install Python 3", err)
	}
	run := func(file string) (string, error) {
		out, err := exec.Command(python, "testdata/check_vectors.py", file).CombinedOutput()
		return string(out), err
	}
	if out, err := run(vectorsFile); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	// The program must detect a change in any part.
	text, err := os.ReadFile(vectorsFile)
	noError(t, err)
	for _, field := range []string{
		"topic_prefix", "quorum", "nonce_key", "home", "genesis", "foreign", "restart", "tx_id", "rlp", "fastpay_tx", "leaves", "root", "paths", "digest", "weight", "bytes",
		"proposal", "succession", "gas",
	} {
		t.Run(field, func(t *testing.T) {
			var tree map[string]any
			noError(t, json.Unmarshal(text, &tree))
			if !corrupt(tree, field) {
				t.Fatalf("no field %q in the vectors", field)
			}
			spoilt, err := json.Marshal(tree)
			noError(t, err)
			file := t.TempDir() + "/vectors.json"
			noError(t, os.WriteFile(file, spoilt, 0o600))
			if out, err := run(file); err == nil {
				t.Errorf("a changed %s is not found:\n%s", field, out)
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

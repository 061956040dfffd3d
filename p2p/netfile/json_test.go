package netfile

import (
	"encoding/json"
	"maps"
	"os"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/pelletier/go-toml/v2"
)

// The example is also provided as JSON with the same keys, from which implementations in other languages compute its
// digest.
func TestJSONVector(t *testing.T) {
	example, err := os.ReadFile("testdata/network.toml")
	if err != nil {
		t.Fatal(err)
	}
	requireGolden(t, "testdata/network.json", asJSON(t, example, nil))
}

// Like TestJSONVector for a vault network, including its digest.
func TestVaultJSONVector(t *testing.T) {
	f := sample()
	f.Chain.Lane, f.Chain.Vault, f.Committees = VaultLane, Address{0xab, 0xcd, 19: 0xef}, f.Committees[:1]
	for _, c := range f.Committees {
		for i := range c.Members {
			c.Members[i].NodeKey = Key(common.BytesToHash([]byte(c.Members[i].Name)))
		}
	}
	if err := f.Validate(); err != nil {
		t.Fatal(err)
	}
	text, err := f.Encode()
	if err != nil {
		t.Fatal(err)
	}
	requireGolden(t, "testdata/vault.json", asJSON(t, text, map[string]any{"digest": f.Digest().Hex()}))
}

// asJSON converts a TOML text to JSON, and adds the keys in more.
func asJSON(t *testing.T, text []byte, more map[string]any) []byte {
	t.Helper()
	var keys map[string]any
	if err := toml.Unmarshal(text, &keys); err != nil {
		t.Fatal(err)
	}
	maps.Copy(keys, more)
	have, err := json.MarshalIndent(keys, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return append(have, '\n')
}

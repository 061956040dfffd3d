//go:build e2e

package main

import (
	"os"
	"testing"
)

// The embedded code is built from the sources, so an audit of the sources covers the deployed contract.
func TestCodeIsThatOfTheSource(t *testing.T) {
	t.Chdir("..")
	const compiler = "solc/node_modules/.bin/solcjs"
	if _, err := os.Stat(compiler); err != nil {
		t.Fatalf("%v: run npm ci in tempo/vault/solc", err)
	}
	for _, contract := range contracts {
		want, err := compile(compiler, contract)
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(contract + ".json")
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != string(want) {
			t.Errorf("%[1]s.json is not what the compiler makes of %[1]s.sol: run go generate in tempo/vault", contract)
		}
	}
}

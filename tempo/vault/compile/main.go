// Command compile builds the JSON artifact of each version of the contract from its source in the working directory.
// Run it with go generate in tempo/vault, after npm ci in its folder solc. Arguments name other sources instead, as paths
// without the extension.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// contracts names the versions. Each has a source NAME.sol and an artifact NAME.json.
var contracts = []string{"Vault", "VaultV2"}

func main() {
	if len(os.Args) > 1 {
		contracts = os.Args[1:]
	}
	for _, contract := range contracts {
		text, err := compile("solc/node_modules/.bin/solcjs", contract)
		if err == nil {
			err = os.WriteFile(contract+".json", text, 0o644)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "compile:", err)
			os.Exit(1)
		}
	}
}

// compile returns a contract's ABI and code, as built by a compiler. path is its source without the extension.
func compile(compiler, path string) ([]byte, error) {
	contract := filepath.Base(path)
	source := contract + ".sol"
	text, err := os.ReadFile(path + ".sol")
	if err != nil {
		return nil, err
	}
	type object = map[string]any
	input, err := json.Marshal(object{
		"language": "Solidity",
		"sources":  object{source: object{"content": string(text)}},
		"settings": object{
			"viaIR": true, "evmVersion": "cancun", "optimizer": object{"enabled": true, "runs": 200},
			"metadata":        object{"bytecodeHash": "none", "appendCBOR": false}, // otherwise editing a comment would change the code
			"outputSelection": object{"*": object{"*": []string{"abi", "evm.bytecode.object", "evm.deployedBytecode.object"}}},
		},
	})
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(compiler, "--standard-json")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), os.Stderr
	answer, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", compiler, err)
	}
	type code struct {
		Object string `json:"object"`
	}
	var output struct {
		Errors []struct {
			Severity string `json:"severity"`
			Text     string `json:"formattedMessage"`
		} `json:"errors"`
		Contracts map[string]map[string]struct {
			ABI json.RawMessage `json:"abi"`
			EVM struct {
				Bytecode         code `json:"bytecode"`
				DeployedBytecode code `json:"deployedBytecode"`
			} `json:"evm"`
		} `json:"contracts"`
	}
	// solcjs prints a notice about standard input before the JSON.
	if err := json.Unmarshal(answer[max(bytes.IndexByte(answer, '{'), 0):], &output); err != nil {
		return nil, fmt.Errorf("reading the compiler's output: %w", err)
	}
	var faults []string
	for _, e := range output.Errors {
		faults = append(faults, e.Text)
	}
	made, ok := output.Contracts[source][contract]
	if !ok || len(faults) > 0 {
		return nil, fmt.Errorf("%s: %s", source, strings.Join(faults, "\n"))
	}
	out, err := json.MarshalIndent(map[string]any{
		"abi": made.ABI, "creation": "0x" + made.EVM.Bytecode.Object, "code": "0x" + made.EVM.DeployedBytecode.Object,
	}, "", " ")
	return append(out, '\n'), err
}

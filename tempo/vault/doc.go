// Package vault contains the contract that holds the money of an Allegro network, so that a payer cannot take back a
// certified payment: its source, its code, and Go bindings for its calls and events. Section 11 of docs/spec.md has
// its rules.
//
// New networks use VaultV2.sol. Vault.sol is version 1, which remains for existing networks. Neither may change in a
// way that changes its code, because peers compare that with the chain. The JSON artifacts are built by go generate,
// after npm ci in the folder solc.
package vault

//go:generate go run ./compile

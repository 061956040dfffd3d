package vault

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
)

// Version identifies a version of the contract. Its methods encode the calls that differ between versions, and panic for
// values other than [V1] and [V2].
type Version uint8

const (
	// V1 is Vault.sol. It is created by an ordinary transaction, has no fees, and has one function for both steps of an exit.
	V1 Version = 1
	// V2 is VaultV2.sol. It is created through the [Factory].
	V2 Version = 2
)

// MaxDelay is the longest exit delay, in seconds. Version 2 enforces it; peers enforce it for version 1.
const MaxDelay = 86_400

var (
	//go:embed Vault.json
	v1JSON []byte
	//go:embed VaultV2.json
	v2JSON []byte

	v1, v2 = parseArtifact(v1JSON), parseArtifact(v2JSON)
)

// artifact is the compiler's output for one version.
type artifact struct {
	ABI      abi.ABI       `json:"abi"`
	Creation hexutil.Bytes `json:"creation"`
	Code     hexutil.Bytes `json:"code"`
}

func parseArtifact(text []byte) *artifact {
	a := new(artifact)
	if err := json.Unmarshal(text, a); err != nil {
		panic("vault: embedded artifact: " + err.Error())
	}
	return a
}

func (v Version) artifact() *artifact {
	switch v {
	case V1:
		return v1
	case V2:
		return v2
	}
	panic(fmt.Sprintf("vault: unknown version %d", v))
}

// call returns the calldata of a method. The arguments must have the types that the ABI requires.
func (v Version) call(method string, args ...any) []byte {
	input, err := v.artifact().ABI.Pack(method, args...)
	if err != nil {
		panic("vault: " + method + ": " + err.Error())
	}
	return input
}

// CodeHash returns the hash of the runtime code. A matching hash does not show how the contract's storage was initialized.
func (v Version) CodeHash() common.Hash { return crypto.Keccak256Hash(v.artifact().Code) }

// CodeSize returns the length of the runtime code in bytes.
func (v Version) CodeSize() int { return len(v.artifact().Code) }

// EncodeCreation returns the creation code of a vault whose exits take delay seconds.
func (v Version) EncodeCreation(first Committee, delay uint64) []byte {
	return slices.Concat(v.artifact().Creation, v.call("", first, delay))
}

// EncodeSettle returns the calldata of settle. votes cover the whole list, proofs single payments.
func (v Version) EncodeSettle(c Committee, list []Payment, votes []Vote, proofs []Proof) []byte {
	list = slices.Clone(list)
	for i := range list {
		if list[i].Fee == nil {
			list[i].Fee = new(big.Int)
		}
	}
	return v.call("settle", c, list, votes, proofs)
}

// EncodeRequestExit returns the calldata that starts an exit. In version 1 the same call completes an exit that is due.
func (v Version) EncodeRequestExit(asset, owner common.Address) []byte {
	if v == V1 {
		return EncodeExit(asset, owner)
	}
	return v.call("requestExit", asset, owner)
}

// EncodeCompleteExit returns the calldata that pays out an exit that is due. If no exit is pending, the call reverts in
// version 2 and starts a new exit in version 1.
func (v Version) EncodeCompleteExit(asset, owner common.Address) []byte {
	if v == V1 {
		return EncodeExit(asset, owner)
	}
	return v.call("completeExit", asset, owner)
}

package vault

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Factory is the CREATE2 factory in the genesis of Tempo's main, test and development chains. Its calldata is a salt of
// 32 bytes followed by creation code.
var Factory = common.HexToAddress("0x4e59b44847b379578588920ca78fbf26c0b4956c")

// Address returns the address of the version 2 vault with the given first committee and exit delay. The address covers
// the creation code and its arguments, so no other code can create a contract there.
func Address(first Committee, delay uint64) common.Address {
	return crypto.CreateAddress2(Factory, common.Hash{}, crypto.Keccak256(V2.EncodeCreation(first, delay)))
}

// EncodeFactoryCall returns the calldata with which the [Factory] creates the version 2 vault at [Address]. Anybody can
// send it.
func EncodeFactoryCall(first Committee, delay uint64) []byte {
	var salt common.Hash
	return slices.Concat(salt[:], V2.EncodeCreation(first, delay))
}

package vaultlist

import (
	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// Upper bounds for the gas of a vault's creation on Tempo.
const (
	gasCreate     = 1_600_000 // the creation, the new account, two storage slots and the sender's first transaction
	gasCreateByte = 1_000     // for each byte of runtime code
)

// Address returns the address of the version 2 vault with the given first committee and exit delay in seconds. The result
// does not depend on the vault address that first names.
func Address(first *fastpay.Committee, delay uint64) common.Address {
	return vault.Address(CommitteeOf(first), delay)
}

// Creation returns the recipient, the calldata and the gas limit of the call that creates the vault of a network's first
// committee. Anybody can make it for version 2. For version 1 the recipient is nil, and the call must be the first
// contract creation of the account from which the vault's address was derived. The gas limit is for Tempo's prices.
func Creation(first *fastpay.Committee, delay uint64) (to *common.Address, input []byte, gas uint64) {
	version, members := VersionOf(first), uint64(first.Len())
	if version == vault.V1 {
		input = version.EncodeCreation(CommitteeOf(first), delay)
	} else {
		to, input = new(vault.Factory), vault.EncodeFactoryCall(CommitteeOf(first), delay)
	}
	gas = gasCreate + uint64(version.CodeSize())*gasCreateByte + uint64(len(input))*gasByte
	gas += members*gasAppointMember + members*(members-1)/2*gasAppointPair
	return to, input, gas + gas/63 // a call passes on only 63/64 of its gas
}

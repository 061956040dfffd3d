package vaultlist

import (
	"math/big"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// Upper bounds of the gas that appoint uses, including its calldata.
const (
	gasAppoint       = 900_000 // a new storage slot, and the sender's first transaction
	gasAppointMember = 3_000   // for each member of either committee
	gasAppointVote   = 12_000
	gasAppointPair   = 200 // for each pair of the successor's members, whose addresses the contract compares
)

// Appointment returns the calldata and the gas limit of the call that registers a committee's successor with the vault.
// Anybody can make that call.
func Appointment(predecessor *fastpay.Committee, s *fastpay.Succession) (input []byte, gas uint64) {
	var votes []vault.Vote
	for _, w := range s.VaultWords() {
		votes = append(votes, vault.Vote{Signer: new(big.Int).SetUint64(w.Signer), R: common.Hash(w.Signature[:32]), Vs: common.Hash(w.Signature[32:])})
	}
	successor := s.Proposal().Committee()
	gas = gasAppoint + uint64(predecessor.Len()+successor.Len())*gasAppointMember + uint64(len(votes))*gasAppointVote
	gas += uint64(successor.Len()*(successor.Len()-1)/2) * gasAppointPair
	return vault.EncodeAppoint(CommitteeOf(predecessor), CommitteeOf(successor), votes), gas
}

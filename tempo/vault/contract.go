package vault

import (
	"errors"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
)

// Payment holds the fields that a payer signs for the contract, and the signature.
type Payment struct {
	Asset       common.Address
	From        common.Address
	Seq         uint64
	To          common.Address
	Amount      *big.Int // below 2^128
	Fee         *big.Int // debited in addition to Amount and paid to the caller of settle; nil is 0. Version 1 has no fees.
	Payout      bool     // pay to the payee's ordinary account, outside the vault
	ValidBefore uint64
	Context     common.Hash // hash of the fields that only peers read
	Signature   []byte      // in the format of TIP-1020
}

// Committee is a set of validators as the contract sees it. Body is the hash of the fields that only peers read.
type Committee struct {
	Body       common.Hash
	Start, End uint64
	Members    []*big.Int // see Member
}

// Member returns the contract's encoding of a validator: the address in the low 160 bits, and the weight above them.
func Member(a common.Address, weight uint32) *big.Int {
	m := new(big.Int).Lsh(new(big.Int).SetUint64(uint64(weight)), 160)
	return m.Or(m, a.Big())
}

// Vote is a validator's signature on a list of payments or on the next committee. The highest bit of Vs is the parity
// of y.
type Vote struct {
	Signer *big.Int // index in Members
	R, Vs  common.Hash
}

// Proof is a validator's vote for one payment of a list, with the payment's Merkle path in the batch that the validator
// signed.
type Proof struct {
	Payment *big.Int // index in the list
	Signer  *big.Int
	Index   *big.Int // index in the batch
	Count   *big.Int // size of the batch
	Path    []common.Hash
	R, Vs   common.Hash
}

// Result is the contract's result for one payment of a list. Only Settled changes state.
type Result uint8

// Results, in the order of the contract's enumeration.
const (
	Settled Result = iota
	Malformed
	Turn    // the payment's Seq is not the next one
	Expired // the payment has expired, or expires after its committee's end
	Funds
	Frozen // the issuer forbids transfers from the payer
	Votes  // the votes do not form a quorum
	Signature
)

// String returns the result's name.
func (r Result) String() string {
	names := [...]string{"settled", "malformed", "turn", "expired", "funds", "frozen", "votes", "signature"}
	if int(r) >= len(names) {
		return fmt.Sprintf("result %d", r)
	}
	return names[r]
}

// Account is the contract's record of one owner in one token.
type Account struct {
	Balance *big.Int
	Next    uint64 // Seq of the next payment
	Exit    uint64 // time from which the balance may be withdrawn; 0 if no exit is pending
}

// call returns the calldata of a method that is the same in all versions.
func call(method string, args ...any) []byte { return V1.call(method, args...) }

// CodeHash returns the hash of the code of a version 1 vault.
func CodeHash() common.Hash { return V1.CodeHash() }

// EncodeCreation returns the creation code of a version 1 vault whose exits take delay seconds.
func EncodeCreation(first Committee, delay uint64) []byte { return V1.EncodeCreation(first, delay) }

// EncodeDeposit returns the calldata of deposit.
func EncodeDeposit(asset common.Address, amount *big.Int) []byte {
	return call("deposit", asset, amount)
}

// EncodeExit returns the calldata of exit in version 1, which requests an exit or completes a pending one.
func EncodeExit(asset, owner common.Address) []byte { return V1.call("exit", asset, owner) }

// EncodeSettle is [Version.EncodeSettle] for version 1.
func EncodeSettle(c Committee, list []Payment, votes []Vote, proofs []Proof) []byte {
	return V1.EncodeSettle(c, list, votes, proofs)
}

// EncodeAppoint returns the calldata of appoint.
func EncodeAppoint(old, next Committee, votes []Vote) []byte {
	return call("appoint", old, next, votes)
}

// EncodeAccount returns the calldata that reads an account.
func EncodeAccount(asset, owner common.Address) []byte { return call("accounts", asset, owner) }

// EncodeOffice returns the calldata that reads the contract's record of a committee's epoch.
func EncodeOffice(committee common.Hash) []byte { return call("offices", committee) }

// EncodeDelay returns the calldata that reads the exit delay.
func EncodeDelay() []byte { return call("delay") }

// DecodeSettle decodes the result of settle.
func DecodeSettle(result []byte) ([]Result, error) {
	var out []uint8
	if err := decode("settle", result, &out); err != nil {
		return nil, err
	}
	results := make([]Result, len(out))
	for i, r := range out {
		results[i] = Result(r)
	}
	return results, nil
}

// DecodeAccount decodes the result of the call from [EncodeAccount].
func DecodeAccount(result []byte) (a Account, err error) {
	err = decode("accounts", result, &a)
	return a, err
}

// DecodeOffice decodes the result of the call from [EncodeOffice]. end is the time at which the committee's payments
// expire, or 0 if it was never active. relieved reports whether the next committee has been registered.
func DecodeOffice(result []byte) (end uint64, relieved bool, err error) {
	var office struct {
		End      uint64
		Relieved bool
	}
	err = decode("offices", result, &office)
	return office.End, office.Relieved, err
}

// DecodeDelay decodes the exit delay, in seconds.
func DecodeDelay(result []byte) (delay uint64, err error) {
	err = decode("delay", result, &delay)
	return delay, err
}

func decode(method string, result []byte, into any) error {
	if err := v1.ABI.UnpackIntoInterface(into, method, result); err != nil {
		return fmt.Errorf("vault: decoding the result of %s: %w", method, err)
	}
	return nil
}

// Moved is a change of balances in a vault: From loses Amount + Fee, and To gains Amount. From is zero for a deposit and
// for fees that are credited inside; To is zero for money that leaves. ID, Seq and Fee are zero except for payments. A
// payout is logged as a payment to its payee, followed by a withdrawal.
type Moved struct {
	ID       common.Hash
	From, To common.Address
	Asset    common.Address
	Amount   *big.Int
	Seq      uint64
	Fee      *big.Int // never nil; 0 in version 1
}

// First topics of a vault's events. Only Moved differs between versions.
var (
	TopicMoved     = v1.ABI.Events["Moved"].ID
	TopicMovedV2   = v2.ABI.Events["Moved"].ID
	TopicExiting   = v1.ABI.Events["Exiting"].ID
	TopicAppointed = v1.ABI.Events["Appointed"].ID
)

var errForeignLog = errors.New("vault: not a Moved log")

// ParseMoved reads a Moved log of any version.
func ParseMoved(log *types.Log) (m Moved, err error) {
	if len(log.Topics) != 4 || log.Topics[0] != TopicMoved && log.Topics[0] != TopicMovedV2 {
		return m, errForeignLog
	}
	contract := v2
	if log.Topics[0] == TopicMoved {
		contract, m.Fee = v1, new(big.Int)
	}
	if err := contract.ABI.UnpackIntoInterface(&m, "Moved", log.Data); err != nil {
		return m, fmt.Errorf("vault: Moved: %w", err)
	}
	m.ID, m.From, m.To = log.Topics[1], common.BytesToAddress(log.Topics[2][12:]), common.BytesToAddress(log.Topics[3][12:])
	return m, nil
}

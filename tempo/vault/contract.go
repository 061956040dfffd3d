package vault

import (
	"errors"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
)

// Payment is what a payer signs for the contract, with the signature.
type Payment struct {
	Asset       common.Address
	From        common.Address
	Seq         uint64
	To          common.Address
	Amount      *big.Int // below 2^128
	Fee         *big.Int // debited in addition to Amount and paid to the caller of settle; nil is 0. Version 1 has no fees.
	Payout      bool     // to the payee's own account, outside
	ValidBefore uint64
	Context     common.Hash // of what only peers look at
	Signature   []byte      // as TIP-1020 wants it
}

// Committee is who votes. Body is the hash of what only peers look at.
type Committee struct {
	Body       common.Hash
	Start, End uint64
	Members    []*big.Int // see Member
}

// Member is a member as the contract has it: its address, and its weight above that.
func Member(a common.Address, weight uint32) *big.Int {
	m := new(big.Int).Lsh(new(big.Int).SetUint64(uint64(weight)), 160)
	return m.Or(m, a.Big())
}

// Vote is a member's signature for a list of payments or a successor. Vs has the parity of y in its highest bit.
type Vote struct {
	Signer *big.Int // place in Members
	R, Vs  common.Hash
}

// Proof is a member's vote for one payment of a list, from a batch of its own.
type Proof struct {
	Payment *big.Int // place in the list
	Signer  *big.Int
	Index   *big.Int // place in the batch
	Count   *big.Int // of the batch
	Path    []common.Hash
	R, Vs   common.Hash
}

// Result is what became of a payment of a list. Only Settled changes anything.
type Result uint8

// Results, in the order of the contract's.
const (
	Settled Result = iota
	Malformed
	Turn    // its seq is not the next one
	Expired // or it outlives its committee
	Funds
	Frozen // the issuer does not let the payer pay
	Votes  // of less than a quorum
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

// Account is what the contract keeps of an owner in a token.
type Account struct {
	Balance *big.Int
	Next    uint64 // seq of the next payment
	Exit    uint64 // when the rest may leave; 0 if nobody has asked for it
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

// EncodeAccount returns the calldata that asks for an account.
func EncodeAccount(asset, owner common.Address) []byte { return call("accounts", asset, owner) }

// EncodeOffice returns the calldata that asks for a committee's office.
func EncodeOffice(committee common.Hash) []byte { return call("offices", committee) }

// EncodeDelay returns the calldata that asks how long an exit takes.
func EncodeDelay() []byte { return call("delay") }

// DecodeSettle reads what settle returns.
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

// DecodeAccount reads an account.
func DecodeAccount(result []byte) (a Account, err error) {
	err = decode("accounts", result, &a)
	return a, err
}

// DecodeOffice reads when a committee's payments end, 0 if it was never in office, and whether it has a successor.
func DecodeOffice(result []byte) (end uint64, relieved bool, err error) {
	var office struct {
		End      uint64
		Relieved bool
	}
	err = decode("offices", result, &office)
	return office.End, office.Relieved, err
}

// DecodeDelay reads how long an exit takes, in seconds.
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

package tx76

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Lane identifies one nonce sequence of an account.
type Lane struct {
	Owner    common.Address
	NonceKey uint256.Int
}

// Slot identifies one nonce of a lane.
type Slot struct {
	Lane
	Nonce uint64
}

// Outcome is the on-chain result of a transaction that used a 2D nonce. It is derived from the receipt that contains
// the nonce precompile's NonceIncremented(Sender, NonceKey, Nonce+1). A reverted transaction also has an Outcome: it
// consumed its nonce but has no Transfers.
type Outcome struct {
	Sender   common.Address
	NonceKey uint256.Int
	Nonce    uint64 // the nonce that was used; the next one is Nonce+1

	TxHash      common.Hash
	BlockHash   common.Hash
	BlockNumber uint64
	BlockTime   uint64 // Unix time in seconds
	TxIndex     uint64 // index of the transaction in its block
	Success     bool   // receipt status 1
	GasUsed     uint64 // set only for a reverted transaction

	// Attempted is the memo of a reverted transaction that consisted of one transferWithMemo call and an optional fee
	// transfer. It is zero for any other transaction.
	Attempted common.Hash
	// Outflow is set only with Attempted. It is the last recent transaction before this one that moved the attempted
	// token out of the sender's account without using this nonce key, or zero if there is none.
	Outflow common.Hash
	// OutOfGas is set only with Attempted. It means that the transaction used its entire gas limit.
	OutOfGas bool
	// Partial means that the transaction's status and transfers were not read, because this peer does not hold the
	// lane, or that the cause of its revert is not known yet. A partial outcome must not be used to derive
	// a position in the lane.
	Partial bool

	// Transfers lists the receipt's TransferWithMemo logs whose source is the sender, in log order.
	Transfers []MemoTransfer
	// Plain is the number of Transfers that have their own Transfer log with the same token, source, destination and
	// amount. A payment is settled only if all of its Transfers have one.
	Plain int
	// VaultFee is the fee that a vault has debited from the sender in addition to the amount in Transfers. It is 0 for
	// ordinary accounts.
	VaultFee uint256.Int

	// Blocked lists the transfers that the payee's receive policy blocked. They appear in no other field.
	Blocked []Blocked
}

// Blocked is a transfer that succeeded but did not reach its payee, whose receive policy refused it (TIP-1028). The
// chain's guard contract holds the money.
type Blocked struct {
	Transfer MemoTransfer   // the intended transfer
	Claimant common.Address // the only account that can claim the money from the guard
	Receipt  string         // the bytes that the claim must present
}

// MemoTransfer is one TransferWithMemo log of a TIP-20 token together with the
// token that emitted it.
type MemoTransfer struct {
	Token  common.Address
	From   common.Address
	To     common.Address
	Amount uint256.Int
	Memo   common.Hash
}

// Before reports whether the outcome came before another one on the chain.
func (o *Outcome) Before(other *Outcome) bool {
	if o.BlockNumber != other.BlockNumber {
		return o.BlockNumber < other.BlockNumber
	}
	return o.TxIndex < other.TxIndex
}

// Slot returns the slot that the transaction used.
func (o *Outcome) Slot() Slot {
	return Slot{Lane: Lane{Owner: o.Sender, NonceKey: o.NonceKey}, Nonce: o.Nonce}
}

// Holding is an owner's account in a vault, in one token.
type Holding struct {
	Nonce   uint64 // the next nonce
	Balance uint256.Int
	Exiting bool // the owner has requested an exit
}

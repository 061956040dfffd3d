package tx76

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Lane names one nonce sequence of an account.
type Lane struct {
	Owner    common.Address
	NonceKey uint256.Int
}

// Slot names one position of a lane.
type Slot struct {
	Lane
	Nonce uint64
}

// Outcome is what the chain made of one transaction that used a 2D nonce: it
// is read from the receipt that holds NonceIncremented(Sender, NonceKey,
// Nonce+1) of the nonce precompile. A reverted transaction has an Outcome too:
// it consumed its nonce and left no Transfers.
type Outcome struct {
	Sender   common.Address
	NonceKey uint256.Int
	Nonce    uint64 // the position used; the chain's nonce is now Nonce+1

	TxHash      common.Hash
	BlockHash   common.Hash
	BlockNumber uint64
	BlockTime   uint64 // seconds
	TxIndex     uint64 // place of the transaction in its block
	Success     bool   // receipt status 1
	GasUsed     uint64 // of a reverted transaction, else 0

	// Attempted is the memo of the transferWithMemo call that a reverted
	// transaction consisted of, apart from the transfer of a fee; zero for any other transaction.
	Attempted common.Hash
	// Outflow is set beside Attempted: the last transaction before this one, not
	// long ago, that moved the attempted token out of the sender's account without
	// using this nonce key; zero if there is none.
	Outflow common.Hash
	// OutOfGas is set beside Attempted: the transaction used all the gas that it had.
	OutOfGas bool
	// Partial is set if nobody has looked up what the transaction did, nor whether it succeeded: it used
	// a lane that does not matter here. No position follows from such an outcome.
	Partial bool

	// Transfers are the TransferWithMemo logs of the receipt that move the sender's own money, in
	// log order.
	Transfers []MemoTransfer
	// Plain counts the Transfer logs that match a TransferWithMemo log by
	// (token, from, to, amount), one for one. A payment is settled only if
	// each of its Transfers has its plain log beside it.
	Plain int
	// VaultFee is the fee that a vault has debited from the sender in addition to the amount in Transfers. It is 0 for
	// ordinary accounts.
	VaultFee uint256.Int

	// Blocked are the transfers that did not reach their payee. They are in no other field.
	Blocked []Blocked
}

// Blocked is a transfer that succeeded without reaching its payee, whose receive policy refused
// it (TIP-1028): the chain's guard holds the money.
type Blocked struct {
	Transfer MemoTransfer   // as it was meant
	Claimant common.Address // the one account that can take the money from the guard
	Receipt  string         // the bytes that the claim has to show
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

// Slot returns the position that the transaction used.
func (o *Outcome) Slot() Slot {
	return Slot{Lane: Lane{Owner: o.Sender, NonceKey: o.NonceKey}, Nonce: o.Nonce}
}

// Holding is an owner's account in a vault, in one token.
type Holding struct {
	Nonce   uint64 // the next position
	Balance uint256.Int
	Exiting bool // the owner has asked for an exit
}

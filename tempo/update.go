package tempo

import (
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Update describes the changes that one poll of a [Follower] found. A block's outcomes are reported once each
// time that the block becomes canonical. The updates of a run have no gaps, other than [Update.Skipped].
type Update struct {
	// Latest is the newest block that the follower has read, and Finalized the newest of these that the node reports as
	// final. Finalized.Number never decreases and never exceeds Latest.Number.
	Latest, Finalized Header

	// LatestSeen and FinalizedSeen are the times at which this process first saw these blocks, final or not, on the
	// Follower's clock.
	LatestSeen, FinalizedSeen time.Time

	// Behind is the number of blocks that the node has after Latest. It is positive while the Follower catches up after
	// a start or an outage; Latest and Finalized are then out of date.
	Behind uint64
	// Skipped is the number of blocks up to Finalized that the follower has not read, because the node has pruned their logs or
	// because of [Narrowing.MaxBehind]. Senders and Followed are then empty. The scope [Everybody] never skips blocks.
	Skipped uint64

	// Reverted is the number of the first block that a reorganisation has replaced since the previous update, or 0. It
	// is always after the block that was final in that update.
	Reverted uint64
	// Replaced lists the previously reported outcomes of the blocks from Reverted on, in chain order. They are no
	// longer valid. Their transactions may reappear in Outcomes, in a later block, or never.
	Replaced []tx76.Outcome

	// Outcomes lists the outcomes of the blocks that became canonical with this update, in chain order.
	Outcomes []tx76.Outcome
	// Senders is the set of accounts for which Outcomes is complete. It is nil, for all accounts, without [Follower.Narrow]
	// and without skipped blocks. Otherwise, the outcomes of one transaction are in order only for each sender.
	Senders *tx76.Accounts

	// Touched lists, without duplicates, the accounts whose balance in a followed token or whose 2D nonce changed in
	// the newly final blocks. Only these accounts need to be read again at Finalized.
	Touched []common.Address

	// Balances lists the balance changes in the newly final blocks, with one entry for each account and followed token.
	// Every balance change on Tempo has a Transfer log, so a balance at the previous final block plus its change is the
	// balance at Finalized. Writes by anvil_setStorageAt on a development chain appear neither here nor in Touched.
	Balances []tx76.BalanceChange

	// FinalOutcomes lists the outcomes of the newly final blocks, in chain order. A lane's next nonce at Finalized is
	// the nonce of its last outcome plus one.
	FinalOutcomes []tx76.Outcome

	// PoliciesChanged reports that the newly final blocks may have changed whether any transfer of the followed tokens
	// is allowed, for example because a token changed its policy or was paused or unpaused. Only then must all results
	// of [Chain.CanTransfer] be checked again at Finalized.
	PoliciesChanged bool
	// PoliciesOf lists the accounts and tokens that were added to or removed from a policy's list, and the payees whose
	// receive policy changed. Results of [Chain.CanTransfer] that involve them must be checked again. In a vault it
	// also lists new vaults and the tokens whose [Backing.Fault] changed.
	PoliciesOf []common.Address

	// Leaving lists the accounts that requested an exit from the vault, or withdrew from it, in the newly final blocks.
	// They must be read again, regardless of Balances.
	Leaving []common.Address

	// Followed is the set of accounts for which Balances and FinalOutcomes are complete, or nil for all accounts. Cached
	// state of any other account is no longer valid.
	Followed *tx76.Accounts

	blooms []*types.Bloom // of the newly final blocks
}

// MayName reports whether, according to their bloom filters, the newly final blocks may have a log with the account as
// a topic.
func (u *Update) MayName(account common.Address) bool { return u.mayLog(addressWord(account)) }

// MayTransfer reports whether the newly final blocks may contain a token transfer.
func (u *Update) MayTransfer() bool { return u.mayLog(TopicTransfer) }

func (u *Update) mayLog(word common.Hash) bool {
	return slices.ContainsFunc(u.blooms, func(b *types.Bloom) bool { return b == nil || types.BloomLookup(*b, word) })
}

// Progress returns the account changes of the newly final blocks.
func (u *Update) Progress() tx76.Progress {
	return tx76.Progress{Touched: u.Touched, Balances: u.Balances, Outcomes: u.FinalOutcomes, PoliciesChanged: u.PoliciesChanged, PoliciesOf: u.PoliciesOf, Leaving: u.Leaving, Followed: u.Followed}
}

// Status is the state of a [Follower]'s connection to its node.
type Status struct {
	// Connected reports whether the last poll succeeded.
	Connected bool
	// DownSince is the time at which polls began to fail, or zero while Connected.
	DownSince time.Time
	// LastError is the error of the most recent failed poll, or nil. It remains set after the node recovers.
	LastError error

	// Subscribed reports whether a subscription to new heads is active. Without one, the follower relies on polling.
	Subscribed bool

	// Head is the latest block that the node reported, and HeadSeen the time at which this process first saw it. Both
	// are zero before the first response.
	Head     Header
	HeadSeen time.Time
}

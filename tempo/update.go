package tempo

import (
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Update is one step of the chain as a [Follower] saw it. The updates of one
// run leave no gap: the outcomes of each block are reported once for each time
// that the block becomes part of the canonical chain.
type Update struct {
	// Latest is the newest block followed, Finalized the newest one of those
	// that the node calls final. Finalized.Number never goes down, and is
	// never above Latest.Number.
	Latest, Finalized Header

	// LatestSeen and FinalizedSeen say when this process first saw these
	// blocks, final or not, on the Follower's clock.
	LatestSeen, FinalizedSeen time.Time

	// Behind is how many blocks the node has above Latest. It is above 0 while
	// the Follower catches up after a start or an outage; Latest and Finalized
	// are then blocks of the past.
	Behind uint64

	// Reverted is the number of the first block that is no longer canonical
	// since the update before, 0 if there is none. It is above the number of
	// the block that was final then.
	Reverted uint64
	// Replaced are the outcomes, by block, that were reported before in the
	// blocks from Reverted on and no longer hold. The transactions may be
	// among Outcomes again, or may come back in a later block, or never.
	Replaced []tx76.Outcome

	// Outcomes are those of the blocks that became canonical with this update,
	// by block and by place in it.
	Outcomes []tx76.Outcome

	// Touched are the accounts whose balance of a followed token or whose 2D
	// nonce changed in the blocks that became final with this update, each
	// once. Only these need be read again at Finalized.
	Touched []common.Address

	// Balances are by how much the balances of the followed tokens changed in the same
	// blocks, each account and token once. A balance of Tempo does not change otherwise
	// than by the Transfer logs that this is the sum of, so that who knew one at the final
	// block before knows it at Finalized. What a development chain's anvil_setStorageAt
	// writes past the rules is not in it, and touches nobody.
	Balances []tx76.BalanceChange

	// FinalOutcomes are the outcomes in the same blocks, by block and by place in it: the
	// next position of a 2D nonce at Finalized is one more than that of its last outcome.
	FinalOutcomes []tx76.Outcome

	// PoliciesChanged tells whether one of these blocks may have changed for anybody which
	// transfers of the followed tokens are forbidden: a token got another policy, was
	// stopped or goes on. Only then need [Chain.CanTransfer] be asked again at Finalized
	// about all transfers.
	PoliciesChanged bool
	// PoliciesOf are the accounts and tokens that got onto a list of a policy or off one, and
	// the payees with another receive policy: about transfers from them, to them and of them
	// [Chain.CanTransfer] need be asked again. In a vault also the tokens whose [Backing] has
	// another fault than before, and new vaults.
	PoliciesOf []common.Address

	// Leaving are the accounts that asked in these blocks for an exit from the vault, or left it: they are to be read
	// again, whatever else is known.
	Leaving []common.Address

	// Followed are the accounts of which Balances tell everything, nil for all: what was read of another
	// one at the final block before holds no more.
	Followed *tx76.Accounts

	blooms []*types.Bloom // of these blocks
}

// MayName reports whether a log of the blocks that became final with this update can name an account. Who wants
// to know more asks the node.
func (u *Update) MayName(account common.Address) bool { return u.mayLog(addressWord(account)) }

// MayTransfer reports whether these blocks can have a transfer of a token.
func (u *Update) MayTransfer() bool { return u.mayLog(TopicTransfer) }

func (u *Update) mayLog(word common.Hash) bool {
	return slices.ContainsFunc(u.blooms, func(b *types.Bloom) bool { return b == nil || types.BloomLookup(*b, word) })
}

// Progress is what the blocks that became final with this update did to accounts.
func (u *Update) Progress() tx76.Progress {
	return tx76.Progress{Touched: u.Touched, Balances: u.Balances, Outcomes: u.FinalOutcomes, PoliciesChanged: u.PoliciesChanged, PoliciesOf: u.PoliciesOf, Leaving: u.Leaving, Followed: u.Followed}
}

// Status is what a [Follower] knows about its node now.
type Status struct {
	// Connected tells whether the last look at the chain was answered.
	Connected bool
	// DownSince is when looks began to fail; the zero time while Connected.
	DownSince time.Time
	// LastError is why the last look failed that did, nil if none has. It stays
	// set after the node is back.
	LastError error

	// Subscribed tells whether the node announces heads. If not, it is polled.
	Subscribed bool

	// Head is the newest block that the node reported, HeadSeen when this
	// process first saw it; the zero values before the first answer.
	Head     Header
	HeadSeen time.Time
}

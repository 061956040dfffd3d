package tempo

import (
	"context"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// accountSource is the place on the chain that holds the accounts of a network: the TIP-20 tokens with the nonce
// precompile, or a vault. newAccountSource chooses it once for each [Chain].
type accountSource interface {
	// accounts reads the balance, nonce and exit status of each lane at block. It returns one error for each lane.
	accounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error)
	// holdingQuery returns the one query whose result decodeHolding decodes.
	holdingQuery(block Header, lane tx76.Lane, into *hexutil.Bytes) query
	decodeHolding(lane tx76.Lane, result []byte) (tx76.Holding, error)
	// canTransfer returns the check for [Chain.CanTransfer]. An error is the result for all transfers of the token.
	canTransfer(ctx context.Context, block Header, t TransferCall) (transferCheck, error)

	// outcomeFilter matches at least the logs of the transactions that used the given owners' nonce keys.
	outcomeFilter(owners, keys []common.Hash) logFilter
	// parseOutcome returns the outcome in such a log, and false if the log does not record the use of a slot.
	parseOutcome(log *types.Log, block Header) (tx76.Outcome, bool)
	// completeOutcomes adds to parsed outcomes the details that their logs lack.
	completeOutcomes(ctx context.Context, outcomes []tx76.Outcome) error

	// newBlockQueries returns the log queries for the outcomes of a block that the follower has just added.
	newBlockQueries(f *Follower, b *block) []logQuery
	// outcomeQueries returns the log queries for the details of those outcomes.
	outcomeQueries(f *Follower, b *block) []logQuery
	// finalBlockQueries returns the log queries for the balance changes of accounts in a block that becomes final. It omits
	// the changes that the block's outcomeQueries cover.
	finalBlockQueries(f *Follower, b *block, accounts *tx76.Accounts) []logQuery
	// completeBlocks adds to the outcomes of new blocks the details that the logs did not provide.
	completeBlocks(ctx context.Context, f *Follower, blocks []block) error
	// changedTokens returns the tokens whose transfers may have become allowed or forbidden without a policy log.
	changedTokens(ctx context.Context, f *Follower, final Header) []common.Address
}

func newAccountSource(c *Chain) accountSource {
	if c.opts.Vault != (common.Address{}) {
		return vaultSource{c}
	}
	return tokenSource{c}
}

package tempo

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// readNewHeaders returns the linked headers of the blocks after the fork point, as many as span and MaxUnfinalized
// allow.
func (f *Follower) readNewHeaders(ctx context.Context, fork uint64, latest, final rpcHeader) ([]rpcHeader, error) {
	from := fork + 1
	to := min(latest.Number, fork+uint64(f.span), max(final.Number, f.window.finalized().Number)+uint64(f.cfg.MaxUnfinalized))
	if to < from {
		return nil, nil
	}
	headers := []rpcHeader{latest}
	if from < latest.Number {
		var err error
		if headers, err = f.chain.headersByNumber(ctx, from, to); err != nil {
			return nil, err
		}
	}
	parent, _ := f.window.hash(fork)
	for i := range headers {
		h := &headers[i]
		// The chain may have been reorganised since the fork point was found.
		if h.Parent != parent || h.Number == latest.Number && h.Hash != latest.Hash || h.Number == final.Number && h.Hash != final.Hash {
			return nil, errReplaced(h.Number)
		}
		parent = h.Hash
	}
	return headers, nil
}

// Scope selects the accounts whose transfers a [Follower] reports.
type Scope int

const (
	// Everybody reports all uses of the followed nonce keys and all transfers of the followed tokens.
	Everybody Scope = iota
	// Readers reports all uses of the followed nonce keys, and the transfers from and to accounts that were recently read
	// with [Chain.Account]. It may report more; see [Update.Followed].
	Readers
)

// Kinds of logQuery.
const (
	nonceLogs          = iota
	vaultLogs          // balance changes and exits in the vault
	vaultCreditLogs    // credits of the followed accounts, if vaultLogs covers only some senders
	newVaultLogs       // vault creations anywhere on the chain
	registryLogs       // changes in the policy registry
	tokenPolicyLogs    // a token changed its policy or was paused or unpaused
	sentLogs           // transfers from the followed accounts, or all transfers
	receivedLogs       // transfers to the followed accounts
	senderTransferLogs // transfers by the senders of a block's outcomes
)

// logQuery requests one kind of logs from one block.
type logQuery struct {
	block *block
	kind  int
	logFilter
}

// readBlocks returns the blocks with the given headers, including their outcomes. In the same requests it reads the
// balance changes of the blocks that become final, which may be new blocks or blocks of the window up to the fork
// point.
func (f *Follower) readBlocks(ctx context.Context, headers []rpcHeader, fork, final uint64, now time.Time) ([]block, error) {
	known := f.followedAccounts()
	senders := f.narrowing.choose(len(headers), known)
	blocks := make([]block, len(headers))
	var queries []logQuery
	for i := range blocks {
		b := &blocks[i]
		*b = block{Header: headers[i].Header, seen: now, bloom: headers[i].bloom, gasUsed: headers[i].gasUsed, senders: senders}
		queries = append(queries, f.queriesForNewBlock(b)...)
	}
	kept := f.window.blocks[f.window.final+1 : fork-f.window.blocks[0].Number+1]
	queries = append(queries, f.queriesForFinalBlocks(kept, final, known)...)
	var err error
	if senders == nil && f.narrowing.untried() {
		_, err = f.chain.tryLogQueries(ctx, queries) // narrowing costs far less than a full block's receipts
	} else {
		err = f.chain.runLogQueries(ctx, queries)
	}
	f.narrowing.observe(blocks, known, err)
	if err != nil {
		return nil, err
	}
	// The remaining queries depend on the new blocks' outcomes.
	queries = queries[:0]
	for i := range blocks {
		if len(senders.List()) > maxFilterAccounts { // they came from several queries
			slices.SortStableFunc(blocks[i].outcomes, func(a, b tx76.Outcome) int { return cmp.Compare(a.TxIndex, b.TxIndex) })
		}
		queries = append(queries, f.chain.source.outcomeQueries(f, &blocks[i])...)
	}
	if err := f.chain.runLogQueries(ctx, append(queries, f.queriesForFinalBlocks(blocks, final, known)...)); err != nil {
		return nil, err
	}
	if err := f.chain.source.completeBlocks(ctx, f, blocks); err != nil {
		return nil, err
	}
	return blocks, nil
}

// followedAccounts returns the accounts whose transfers the follower currently reports. nil means all accounts.
func (f *Follower) followedAccounts() *tx76.Accounts {
	if f.cfg.Scope == Everybody {
		return nil
	}
	return f.chain.recent.snapshot()
}

// queriesForFinalBlocks returns the queries for the accounts' balance changes in the blocks up to final.
func (f *Follower) queriesForFinalBlocks(blocks []block, final uint64, accounts *tx76.Accounts) (queries []logQuery) {
	for i := 0; i < len(blocks) && blocks[i].Number <= final; i++ {
		queries = append(queries, f.chain.source.finalBlockQueries(f, &blocks[i], accounts)...)
	}
	return queries
}

// queriesForNewBlock returns the queries for a block's outcomes and policy changes.
func (f *Follower) queriesForNewBlock(b *block) []logQuery {
	// Every log of the registry counts as a change, because hardforks add new events.
	registry := logFilter{Address: []common.Address{PolicyRegistry}, Topics: [][]common.Hash{}}
	queries := append(f.chain.source.newBlockQueries(f, b), logQuery{block: b, kind: registryLogs, logFilter: registry})
	if len(f.cfg.Tokens) > 0 {
		queries = append(queries, logQuery{block: b, kind: tokenPolicyLogs, logFilter: logFilter{
			Address: f.cfg.Tokens, Topics: [][]common.Hash{{TopicTransferPolicyUpdate, TopicPauseStateUpdate}},
		}})
	}
	return queries
}

// maxFilterAccounts is the largest number of accounts in one log filter. Nodes accept at most 1,000.
const maxFilterAccounts = 1_000

// accountQueries returns the queries for a filter that lists accounts at one topic position. It omits accounts that the
// block's bloom filter rules out, and splits the rest into lists that nodes accept.
func (f *Follower) accountQueries(b *block, kind int, filter logFilter, position int) (queries []logQuery) {
	if events := (logFilter{Address: filter.Address, Topics: filter.Topics[:position]}); !events.mayMatch(b.bloom) {
		return nil
	}
	named := filter.Topics[position]
	if b.bloom != nil {
		named = slices.DeleteFunc(slices.Clone(named), func(a common.Hash) bool { return !f.accountBits.Topic(a).In(b.bloom) })
	}
	for some := range slices.Chunk(named, maxFilterAccounts) {
		part := filter
		part.Topics = slices.Clone(filter.Topics)
		part.Topics[position] = some
		queries = append(queries, logQuery{block: b, kind: kind, logFilter: part})
	}
	return queries
}

// addressWords returns the topics that name a set of accounts.
func addressWords(accounts *tx76.Accounts) []common.Hash {
	words := make([]common.Hash, len(accounts.List()))
	for i, a := range accounts.List() {
		words[i] = addressWord(a)
	}
	return words
}

// apply applies the query's result to its block.
func (q *logQuery) apply(result json.RawMessage) error {
	b := q.block
	switch q.kind {
	case senderTransferLogs:
		return b.applyTransferLogs(result)
	case nonceLogs:
		return b.applyNonceLogs(result)
	}
	return b.eachLog(result, func(log *types.Log) error { return b.applyLog(q.kind, log) })
}

// eachLog calls visit for each log in the result of a query for the block.
func (b *block) eachLog(result json.RawMessage, visit func(*types.Log) error) error {
	err := readLogsInParts(result, logPartSize, func(log *types.Log) error {
		if log.BlockHash != b.Hash {
			return fmt.Errorf("a log belongs to block %s", log.BlockHash)
		}
		return visit(log)
	})
	if err != nil {
		return fmt.Errorf("logs of block %s: %w", b.Hash, err)
	}
	return nil
}

func (b *block) applyLog(kind int, log *types.Log) error {
	switch kind {
	case vaultLogs, vaultCreditLogs:
		return b.applyVaultLog(kind, log)
	case registryLogs, tokenPolicyLogs, newVaultLogs:
		b.policies.add(log)
	case sentLogs, receivedLogs:
		t, ok := ParseTransfer(log)
		if !ok {
			return nil
		}
		if kind == sentLogs {
			b.changes.sent(&t)
		}
		if kind == receivedLogs || b.accounts == nil {
			b.changes.received(&t)
		}
	}
	return nil
}

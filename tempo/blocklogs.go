package tempo

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// read returns the headers of the blocks after the fork point, as many as span
// and MaxUnfinalized allow, each the parent of the next.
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
		// The chain may have changed since the fork point was looked for.
		if h.Parent != parent || h.Number == latest.Number && h.Hash != latest.Hash || h.Number == final.Number && h.Hash != final.Hash {
			return nil, errReplaced(h.Number)
		}
		parent = h.Hash
	}
	return headers, nil
}

// Scope says whom a [Follower] tells of.
type Scope int

const (
	// Everybody: all uses of the nonce keys, and all transfers of the tokens.
	Everybody Scope = iota
	// Readers is for who knows some accounts: all uses of the nonce keys, and the transfers from and to
	// accounts that were read lately with [Chain.Account].
	Readers
)

// What a question asks for.
const (
	nonceLogs          = iota
	vaultLogs          // all that moves in the vault
	newVaultLogs       // anywhere on the chain
	registryLogs       // in the registry
	tokenPolicyLogs    // which token has which policy
	sentLogs           // transfers from the followed accounts, or from anybody to anybody
	receivedLogs       // transfers to them
	senderTransferLogs // transfers by those who used a nonce
)

// question asks for some logs of a block.
type logQuery struct {
	block *block
	kind  int
	logFilter
	result json.RawMessage // the answer; none where the block can have no such logs
}

// contents returns the blocks with those headers, seen now, with what used the followed nonces in
// them. In the same exchange it reads how balances changed in the blocks that become final, which
// are some of these and of the window up to the fork point. How much it reads depends on the
// followed accounts alone, whatever else the blocks hold.
func (f *Follower) readBlocks(ctx context.Context, headers []rpcHeader, fork, final uint64, now time.Time) ([]block, error) {
	known := f.followedAccounts()
	blocks := make([]block, len(headers))
	var queries []logQuery
	for i := range blocks {
		b := &blocks[i]
		*b = block{Header: headers[i].Header, seen: now, bloom: headers[i].bloom}
		queries = append(queries, f.queriesForNewBlock(b)...)
	}
	for b := range f.becomingFinal(blocks, fork, final) {
		queries = append(queries, f.chain.source.finalBlockQueries(f, b, known)...)
	}
	if err := f.chain.runLogQueries(ctx, queries); err != nil {
		return nil, err
	}
	if err := applyResults(queries); err != nil {
		return nil, err
	}
	if err := f.chain.source.completeBlocks(ctx, f, blocks); err != nil {
		return nil, err
	}
	for i := range blocks {
		f.chain.cacheOutcomes(blocks[i].outcomes, final)
	}
	return blocks, nil
}

// followed are the accounts that the follower tells of now; nil stands for everybody.
func (f *Follower) followedAccounts() *tx76.Accounts {
	if f.cfg.Scope == Everybody {
		return nil
	}
	return f.chain.recent.snapshot()
}

// becomingFinal are the blocks up to final that were not final before: of the window, up to the
// fork point, and of those that are added to it.
func (f *Follower) becomingFinal(added []block, fork, final uint64) iter.Seq[*block] {
	return func(yield func(*block) bool) {
		kept := f.window.blocks[f.window.final+1 : fork-f.window.blocks[0].Number+1]
		for _, blocks := range [][]block{kept, added} {
			for i := range blocks {
				if blocks[i].Number > final || !yield(&blocks[i]) {
					return
				}
			}
		}
	}
}

// eventsOf asks for the uses of nonces in a block, and whether policies may have changed.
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

// maxNamed is the number of accounts that one filter names: nodes take no more than a thousand.
const maxFilterAccounts = 1_000

// ask returns the questions with a filter that names accounts in one place. Accounts that the block's
// logs cannot name are left out, and what nodes do not take at once is asked for in parts.
func (b *block) accountQueries(kind int, filter logFilter, position int) []logQuery {
	if !filter.mayMatch(b.bloom) {
		return nil
	}
	var queries []logQuery
	named := filter.Topics[position]
	if b.bloom != nil {
		named = slices.DeleteFunc(slices.Clone(named), func(a common.Hash) bool { return !types.BloomLookup(*b.bloom, a) })
	}
	for some := range slices.Chunk(named, maxFilterAccounts) {
		part := filter
		part.Topics = slices.Clone(filter.Topics)
		part.Topics[position] = some
		queries = append(queries, logQuery{block: b, kind: kind, logFilter: part})
	}
	return queries
}

// takeAnswers takes over what the logs say, but for effects.
func applyResults(queries []logQuery) error {
	touched := make(map[*block]*accountChanges)
	for i := range queries {
		q := &queries[i]
		b := q.block
		if touched[b] == nil {
			touched[b] = new(accountChanges)
		}
		logs := newLogCursor(q.result)
		for logs.next() {
			if logs.log.BlockHash != b.Hash {
				return fmt.Errorf("logs of block %s include a log of block %s: %w", b.Hash, logs.log.BlockHash, ErrBadAnswer)
			}
			if err := b.applyLog(q.kind, &logs.log, touched[b]); err != nil {
				return err
			}
		}
		if !logs.End() {
			return fmt.Errorf("logs of block %s: %w: %w", b.Hash, ErrBadAnswer, errResultFormat)
		}
	}
	for b, t := range touched {
		if len(t.accounts.list) > 0 {
			b.touched, b.balances = t.accounts.list, t.balances.list
		}
	}
	return nil
}

// take takes over one log.
func (b *block) applyLog(kind int, log *types.Log, touched *accountChanges) error {
	switch kind {
	case nonceLogs:
		use, ok := parseNonceOutcome(log, b.Header)
		if !ok {
			return fmt.Errorf("block %s has a nonce precompile log that is not a NonceIncremented event: %w", b.Hash, ErrBadAnswer)
		}
		if n := len(b.outcomes); n > 0 && b.outcomes[n-1].TxIndex >= use.TxIndex {
			return fmt.Errorf("logs of block %s are out of order: %w", b.Hash, ErrBadAnswer)
		}
		b.outcomes = append(b.outcomes, use)
	case vaultLogs:
		return b.applyVaultLog(log, touched)
	case registryLogs, tokenPolicyLogs, newVaultLogs:
		b.policies.add(log)
	case sentLogs, receivedLogs:
		t, ok := ParseTransfer(log)
		if !ok {
			return nil
		}
		if kind == sentLogs {
			touched.sent(&t)
		}
		if kind == receivedLogs || b.accounts == nil {
			touched.received(&t)
		}
	}
	return nil
}

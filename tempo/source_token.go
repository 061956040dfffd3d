package tempo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// tokenSource is the accountSource of a network without a vault. Balances are in the TIP-20 tokens, and nonces in the
// nonce precompile.
type tokenSource struct{ chain *Chain }

// errProtocolNonce rejects nonce key 0, which the nonce precompile does not track.
var errProtocolNonce = errors.New("nonce key 0 is the account's protocol nonce: use the lane's nonce key")

func (s tokenSource) accounts(ctx context.Context, block Header, token common.Address, lanes []tx76.Lane) ([]Account, []error) {
	results := make([]struct{ balance, nonce hexutil.Bytes }, len(lanes))
	queries := make([]query, 0, 2*len(lanes))
	for i, lane := range lanes {
		queries = append(queries, balanceQuery(block, token, lane.Owner, &results[i].balance), nonceQuery(block, lane, &results[i].nonce))
	}
	failed := s.chain.batchEach(ctx, queries)
	accounts, errs := make([]Account, len(lanes)), make([]error, len(lanes))
	for i, lane := range lanes {
		if lane.NonceKey.IsZero() {
			errs[i] = errProtocolNonce
		} else if errs[i] = cmp.Or(failed[2*i], failed[2*i+1]); errs[i] == nil {
			errs[i] = accounts[i].decode(token, results[i].balance, results[i].nonce)
		}
	}
	return accounts, errs
}

// decode fills a from the results of balanceOf and getNonce.
func (a *Account) decode(token common.Address, balance, nonce []byte) (err error) {
	if a.Balance, err = DecodeUint256(balance); err != nil {
		return fmt.Errorf("balance in token %s: %w: %v", token, ErrBadAnswer, err)
	}
	if a.Nonce, err = DecodeUint64(nonce); err != nil {
		return fmt.Errorf("nonce: %w: %v", ErrBadAnswer, err)
	}
	return nil
}

func (tokenSource) holdingQuery(block Header, lane tx76.Lane, into *hexutil.Bytes) query {
	return nonceQuery(block, lane, into)
}

func (tokenSource) decodeHolding(_ tx76.Lane, result []byte) (h tx76.Holding, err error) {
	if h.Nonce, err = DecodeUint64(result); err != nil {
		return h, fmt.Errorf("%w: %v", ErrBadAnswer, err)
	}
	return h, nil
}

func (s tokenSource) canTransfer(ctx context.Context, block Header, t TransferCall) (transferCheck, error) {
	var result, refusal hexutil.Bytes
	queries := []query{{"eth_call", []any{callMsg{From: &t.From, To: t.Token, Data: EncodeTransferWithMemo(t.To, new(uint256.Int), t.Memo)}, pinnedTo(block)}, &result}}
	known, err := s.chain.receive.check(ctx, s.chain, block)
	if err != nil {
		return transferCheck{}, err
	}
	if known {
		queries = append(queries, validateQuery(block, t.Token, t.From, t.To, &refusal))
	}
	return transferCheck{queries, func(errs []error) error {
		if revert, ok := revertOf(errs[0]); ok {
			return fmt.Errorf("%w: %w", ErrPolicy, revert)
		}
		if err := errors.Join(errs...); err != nil || !known {
			return err
		}
		switch why, err := DecodeValidateReceivePolicy(refusal); {
		case err != nil:
			return fmt.Errorf("receive policy of %s: %w: %v", t.To, ErrBadAnswer, err)
		case why == RefusesToken:
			return payeeRefusal(fmt.Sprintf("the receive policy of %s refuses token %s", t.To, t.Token))
		case why == RefusesPayer:
			return payeeRefusal(fmt.Sprintf("the receive policy of %s refuses money from %s", t.To, t.From))
		}
		return nil
	}}, nil
}

func (tokenSource) outcomeFilter(owners, keys []common.Hash) logFilter {
	filter := nonceFilter()
	filter.Topics = append(filter.Topics, owners, keys)
	return filter
}

func (tokenSource) parseOutcome(log *types.Log, block Header) (tx76.Outcome, bool) {
	return parseNonceOutcome(log, block)
}

func (s tokenSource) completeOutcomes(ctx context.Context, outcomes []tx76.Outcome) error {
	return s.chain.readReceipts(ctx, pointers(outcomes))
}

func (s tokenSource) newBlockQueries(f *Follower, b *block) []logQuery {
	var keys []common.Hash
	if f.cfg.NonceKeys != nil {
		for _, key := range f.cfg.NonceKeys() {
			keys = append(keys, key.Bytes32())
		}
	}
	if b.senders == nil {
		return []logQuery{{block: b, kind: nonceLogs, logFilter: s.outcomeFilter(nil, keys)}}
	}
	return f.accountQueries(b, nonceLogs, s.outcomeFilter(addressWords(b.senders), keys), 1)
}

func (tokenSource) finalBlockQueries(f *Follower, b *block, accounts *tx76.Accounts) []logQuery {
	b.accounts, b.changes = b.scope(accounts), accountChanges{} // discard the results of a failed poll
	filter := logFilter{Address: f.cfg.Tokens, Topics: [][]common.Hash{{TopicTransfer}}}
	switch {
	case len(f.cfg.Tokens) == 0:
		return nil
	case b.accounts == nil:
		return []logQuery{{block: b, kind: sentLogs, logFilter: filter}}
	}
	holders := addressWords(b.accounts)
	sent, received := filter, filter
	sent.Topics = append(slices.Clip(sent.Topics), slices.DeleteFunc(slices.Clone(holders), b.debits.covers))
	received.Topics = append(slices.Clip(received.Topics), nil, holders)
	return append(f.accountQueries(b, sentLogs, sent, 1), f.accountQueries(b, receivedLogs, received, 2)...)
}

// outcomeQueries requests the transfers of the outcomes in the lanes that this peer holds, and marks the other outcomes as
// partial.
func (tokenSource) outcomeQueries(f *Follower, b *block) []logQuery {
	held := make(map[tx76.Lane]bool)
	var senders []common.Hash
	for i := range b.outcomes {
		o := &b.outcomes[i]
		lane := o.Slot().Lane
		if _, checked := held[lane]; !checked {
			if held[lane] = f.cfg.Holds == nil || f.cfg.Holds(lane); held[lane] {
				senders = append(senders, addressWord(o.Sender))
			}
		}
		o.Partial = !held[lane]
	}
	memos := logFilter{Topics: [][]common.Hash{{TopicTransferWithMemo}}}
	if len(senders) == 0 || !memos.mayMatch(b.bloom) {
		return nil
	}
	b.debits = senderDebits{senders: distinct(senders), tokens: f.cfg.Tokens}
	return f.accountQueries(b, senderTransferLogs, logFilter{Topics: [][]common.Hash{{TopicTransfer, TopicTransferWithMemo}, b.debits.senders}}, 1)
}

// completeBlocks reads a transaction's receipt if the logs show no transfer with a memo from its sender, as after a revert.
func (s tokenSource) completeBlocks(ctx context.Context, f *Follower, blocks []block) error {
	var unread []*tx76.Outcome
	for i := range blocks {
		for j := range blocks[i].outcomes {
			if o := &blocks[i].outcomes[j]; !o.Success && !o.Partial {
				unread = append(unread, o)
			}
		}
	}
	if err := s.chain.readReceipts(ctx, unread); err != nil {
		return err
	}
	return f.describeReverts(ctx, unread)
}

// nonceLogSize is the approximate length of a NonceIncremented log in JSON.
const nonceLogSize = 600

// applyNonceLogs adds an outcome to the block for each log in an eth_getLogs result.
func (b *block) applyNonceLogs(result json.RawMessage) error {
	first := len(b.outcomes)
	b.outcomes = slices.Grow(b.outcomes, len(result)/nonceLogSize)
	return b.eachLog(result, func(log *types.Log) error {
		use, ok := parseNonceOutcome(log, b.Header)
		if !ok {
			return errors.New("a log of the nonce precompile is not a NonceIncremented event")
		}
		if n := len(b.outcomes); n > first && b.outcomes[n-1].TxIndex >= use.TxIndex {
			return errors.New("the logs are out of order")
		}
		b.outcomes = append(b.outcomes, use)
		return nil
	})
}

// applyTransferLogs adds the senders' transfers in an eth_getLogs result to the block's outcomes and debits.
func (b *block) applyTransferLogs(result json.RawMessage) error {
	var current *tx76.Outcome // the outcome to which transfers belong
	var transfers txTransfers
	flush := func() {
		if current != nil && transfers.hasMemoFrom(current.Sender) {
			current.Success = true // a revert would have discarded the logs
			transfers.fillOutcome(current)
		}
		transfers.reset()
	}
	rest := b.outcomes
	err := b.eachLog(result, func(log *types.Log) error {
		b.debits.add(log)
		for len(rest) > 0 && rest[0].TxIndex < uint64(log.TxIndex) {
			rest = rest[1:]
		}
		switch {
		case len(rest) == 0 || rest[0].TxIndex != uint64(log.TxIndex) || rest[0].Partial:
			return nil // the transaction used no followed nonce key, or a lane that this peer does not hold
		case rest[0].TxHash != log.TxHash:
			return errors.New("two transactions have the same index")
		case current != &rest[0]:
			flush()
			current = &rest[0]
		}
		transfers.add(log)
		return nil
	})
	flush()
	return err
}

func (tokenSource) changedTokens(context.Context, *Follower, Header) []common.Address { return nil }

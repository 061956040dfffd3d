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
func (f *Follower) read(ctx context.Context, fork uint64, latest, final answeredHeader) ([]answeredHeader, error) {
	from := fork + 1
	to := min(latest.Number, fork+uint64(f.span), max(final.Number, f.window.finalized().Number)+uint64(f.cfg.MaxUnfinalized))
	if to < from {
		return nil, nil
	}
	headers := []answeredHeader{latest}
	if from < latest.Number {
		var err error
		if headers, err = f.chain.numbered(ctx, from, to); err != nil {
			return nil, err
		}
	}
	parent, _ := f.window.hash(fork)
	for i := range headers {
		h := &headers[i]
		// The chain may have changed since the fork point was looked for.
		if h.Parent != parent || h.Number == latest.Number && h.Hash != latest.Hash || h.Number == final.Number && h.Hash != final.Hash {
			return nil, moved(h.Number)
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
	usesOfNonces  = iota
	vaultMoves    // all that moves in the vault
	newVaults     // anywhere on the chain
	policyChanges // in the registry
	tokenPolicies // which token has which policy
	sentBy        // transfers from the followed accounts, or from anybody to anybody
	receivedBy    // transfers to them
	effectsOf     // transfers by those who used a nonce
)

// question asks for some logs of a block.
type question struct {
	of    *block
	about int
	logFilter
	text json.RawMessage // the answer; none where the block can have no such logs
}

// contents returns the blocks with those headers, seen now, with what used the followed nonces in
// them. In the same exchange it reads how balances changed in the blocks that become final, which
// are some of these and of the window up to the fork point. How much it reads depends on the
// followed accounts alone, whatever else the blocks hold.
func (f *Follower) contents(ctx context.Context, headers []answeredHeader, fork, final uint64, now time.Time) ([]block, error) {
	known := f.followed()
	blocks := make([]block, len(headers))
	var questions []question
	for i := range blocks {
		b := &blocks[i]
		*b = block{Header: headers[i].Header, seen: now, bloom: headers[i].bloom}
		questions = append(questions, f.eventsOf(b)...)
	}
	for b := range f.becomingFinal(blocks, fork, final) {
		if f.chain.inVault() {
			continue // what moved came with the block
		}
		b.holders, b.touched, b.balances = known, nil, nil // those of a look that failed
		questions = append(questions, f.transfersIn(b)...)
	}
	if err := f.chain.answerAll(ctx, questions); err != nil {
		return nil, err
	}
	if err := takeAnswers(questions); err != nil {
		return nil, err
	}
	if !f.chain.inVault() { // which tells all at once
		if err := f.readEffects(ctx, blocks); err != nil {
			return nil, err
		}
	}
	for i := range blocks {
		f.chain.remember(blocks[i].outcomes, final)
	}
	return blocks, nil
}

// followed are the accounts that the follower tells of now; nil stands for everybody.
func (f *Follower) followed() *tx76.Accounts {
	if f.cfg.Scope == Everybody {
		return nil
	}
	return f.chain.known.now()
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
func (f *Follower) eventsOf(b *block) []question {
	uses := nonceUses()
	if f.cfg.NonceKeys != nil {
		var keys []common.Hash
		for _, key := range f.cfg.NonceKeys() {
			keys = append(keys, key.Bytes32())
		}
		uses.Topics = append(uses.Topics, nil, keys)
	}
	first := question{of: b, about: usesOfNonces, logFilter: uses}
	if f.chain.inVault() {
		first.about, first.logFilter = vaultMoves, f.chain.vaultMoves(nil)
	}
	questions := []question{
		first,
		// Whatever the registry logs is a change, and hardforks have added kinds of them.
		{of: b, about: policyChanges, logFilter: logFilter{Address: []common.Address{PolicyRegistry}, Topics: [][]common.Hash{}}},
	}
	if f.chain.inVault() { // an address that could be paid so far may have become a vault
		questions = append(questions, question{of: b, about: newVaults, logFilter: logFilter{Topics: [][]common.Hash{{topicAppointed}}}})
	}
	if len(f.cfg.Tokens) > 0 {
		questions = append(questions, question{of: b, about: tokenPolicies, logFilter: logFilter{
			Address: f.cfg.Tokens, Topics: [][]common.Hash{{TopicTransferPolicyUpdate, TopicPauseStateUpdate}},
		}})
	}
	return questions
}

// transfersIn asks for the transfers of the followed tokens in a block, as far as they concern the
// accounts that the follower tells of.
func (f *Follower) transfersIn(b *block) []question {
	filter := logFilter{Address: f.cfg.Tokens, Topics: [][]common.Hash{{TopicTransfer}}}
	switch {
	case len(f.cfg.Tokens) == 0:
		return nil
	case b.holders == nil:
		return []question{{of: b, about: sentBy, logFilter: filter}}
	}
	holders := make([]common.Hash, len(b.holders.List()))
	for i, a := range b.holders.List() {
		holders[i] = addressWord(a)
	}
	sent, received := filter, filter
	sent.Topics = append(slices.Clip(sent.Topics), holders)
	received.Topics = append(slices.Clip(received.Topics), nil, holders)
	return append(b.ask(sentBy, sent, 1), b.ask(receivedBy, received, 2)...)
}

// maxNamed is the number of accounts that one filter names: nodes take no more than a thousand.
const maxNamed = 1_000

// ask returns the questions with a filter that names accounts in one place. Accounts that the block's
// logs cannot name are left out, and what nodes do not take at once is asked for in parts.
func (b *block) ask(about int, filter logFilter, place int) []question {
	if !filter.possible(b.bloom) {
		return nil
	}
	var questions []question
	named := filter.Topics[place]
	if b.bloom != nil {
		named = slices.DeleteFunc(slices.Clone(named), func(a common.Hash) bool { return !types.BloomLookup(*b.bloom, a) })
	}
	for some := range slices.Chunk(named, maxNamed) {
		part := filter
		part.Topics = slices.Clone(filter.Topics)
		part.Topics[place] = some
		questions = append(questions, question{of: b, about: about, logFilter: part})
	}
	return questions
}

// takeAnswers takes over what the logs say, but for effects.
func takeAnswers(questions []question) error {
	touched := make(map[*block]*touches)
	for i := range questions {
		q := &questions[i]
		b := q.of
		if touched[b] == nil {
			touched[b] = new(touches)
		}
		logs := newLogCursor(q.text)
		for logs.next() {
			if logs.log.BlockHash != b.Hash {
				return fmt.Errorf("logs of block %s include a log of block %s: %w", b.Hash, logs.log.BlockHash, ErrBadAnswer)
			}
			if err := b.take(q.about, &logs.log, touched[b]); err != nil {
				return err
			}
		}
		if !logs.End() {
			return fmt.Errorf("logs of block %s: %w: %w", b.Hash, ErrBadAnswer, errText)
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
func (b *block) take(about int, log *types.Log, touched *touches) error {
	switch about {
	case usesOfNonces:
		use, ok := useOf(log, b.Header)
		if !ok {
			return fmt.Errorf("block %s has a nonce precompile log that is not a NonceIncremented event: %w", b.Hash, ErrBadAnswer)
		}
		if n := len(b.outcomes); n > 0 && b.outcomes[n-1].TxIndex >= use.TxIndex {
			return fmt.Errorf("logs of block %s are out of order: %w", b.Hash, ErrBadAnswer)
		}
		b.outcomes = append(b.outcomes, use)
	case vaultMoves:
		return b.takeMove(log, touched)
	case policyChanges, tokenPolicies, newVaults:
		b.policies.note(log)
	case sentBy, receivedBy:
		t, ok := ParseTransfer(log)
		if !ok {
			return nil
		}
		if about == sentBy {
			touched.sent(&t)
		}
		if about == receivedBy || b.holders == nil {
			touched.received(&t)
		}
	}
	return nil
}

// readEffects completes the outcomes that matter. The logs do not tell that of a transaction that
// moved no money of its sender's with a memo, as a reverted one: its receipt does.
func (f *Follower) readEffects(ctx context.Context, blocks []block) error {
	var questions []question
	for i := range blocks {
		b := &blocks[i]
		var senders []common.Hash
		for j := range b.outcomes {
			if o := &b.outcomes[j]; f.cfg.Holds == nil || f.cfg.Holds(o.Slot().Lane) {
				senders = append(senders, addressWord(o.Sender))
			} else {
				o.Partial = true
			}
		}
		memos := logFilter{Topics: [][]common.Hash{{TopicTransferWithMemo}}}
		if len(senders) > 0 && memos.possible(b.bloom) {
			questions = append(questions, b.ask(effectsOf, logFilter{Topics: [][]common.Hash{{TopicTransfer, TopicTransferWithMemo}, distinct(senders)}}, 1)...)
		}
	}
	if err := f.chain.answerAll(ctx, questions); err != nil {
		return err
	}
	for i := range questions {
		if err := questions[i].of.readEffects(questions[i].text); err != nil {
			return err
		}
	}
	var unread []*tx76.Outcome
	for i := range blocks {
		for j := range blocks[i].outcomes {
			if o := &blocks[i].outcomes[j]; !o.Success && !o.Partial {
				unread = append(unread, o)
			}
		}
	}
	if err := f.chain.readReceipts(ctx, unread); err != nil {
		return err
	}
	return f.chain.explain(ctx, unread)
}

// readEffects takes over the transfers that senders of the block's outcomes have logged.
func (b *block) readEffects(text json.RawMessage) error {
	logs := newLogCursor(text)
	var did effects
	at := 0
	for more := logs.next(); more; {
		tx, hash := logs.log.TxIndex, logs.log.TxHash
		for did.reset(); more && logs.log.TxIndex == tx; more = logs.next() {
			if logs.log.BlockHash != b.Hash || logs.log.TxHash != hash {
				return fmt.Errorf("logs of block %s include a log of block %s, or two transactions with the same index: %w", b.Hash, logs.log.BlockHash, ErrBadAnswer)
			}
			did.add(&logs.log)
		}
		for at < len(b.outcomes) && b.outcomes[at].TxIndex < uint64(tx) {
			at++
		}
		if at == len(b.outcomes) || b.outcomes[at].TxIndex != uint64(tx) || b.outcomes[at].Partial {
			continue // it used no nonce that is followed, or one that matters to nobody
		}
		if o := &b.outcomes[at]; o.TxHash != hash {
			return fmt.Errorf("logs of block %s include two transactions with the same index: %w", b.Hash, ErrBadAnswer)
		} else if did.moved(o.Sender) {
			o.Success = true // a revert would have taken the logs back
			did.describe(o)
		}
	}
	if !logs.End() {
		return fmt.Errorf("logs of block %s: %w: %w", b.Hash, ErrBadAnswer, errText)
	}
	return nil
}

package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

// Backing is what stands behind the accounts of a vault in one token.
type Backing struct {
	Held   uint256.Int // the vault's balance, in token units
	Owed   uint256.Int // the sum of its accounts
	Frozen bool        // the issuer does not let the vault send
	Paused bool        // the issuer lets nobody send

	policy uint64 // the issuer's
}

// Fault says why the vault could not pay out all that it owes. It is empty if the vault could.
func (b *Backing) Fault() string {
	switch {
	case b.Held.Lt(&b.Owed):
		return fmt.Sprintf("it is short by %s units", new(uint256.Int).Sub(&b.Owed, &b.Held).Dec())
	case b.Frozen:
		return "the issuer has frozen it"
	case b.Paused:
		return "the issuer has paused the token"
	}
	return ""
}

var selectorBacking = selectorOf("backing(address)")

// maxBackings bounds the backings that a Chain remembers. Decisions ask for those of the last few final blocks.
const maxBackings = 256

// backingKey names the backing of a token at a block.
type backingKey struct {
	block common.Hash
	token common.Address
}

// Backing reads what stands behind the vault's accounts in a token at block. The answer is remembered, so that
// all payments of a block share one request. Errors are those of [Chain.Account].
func (c *Chain) Backing(ctx context.Context, block Header, token common.Address) (Backing, error) {
	key := backingKey{block.Hash, token}
	b, known := c.backings.Get(key)
	if known {
		return b, nil
	}
	var answer hexutil.Bytes
	err := c.call(ctx, callQuery(block, c.opts.Vault, encodeCall(selectorBacking, addressWord(token)), &answer))
	if err == nil {
		err = b.decode(answer)
	}
	if err != nil {
		return Backing{}, fmt.Errorf("reading the vault's backing in %s at block %d: %w", token, block.Number, err)
	}
	c.backings.Add(key, b)
	return b, nil
}

// decode takes over the contract's answer.
func (b *Backing) decode(answer []byte) (err error) {
	if len(answer) != 5*32 {
		return fmt.Errorf("the vault returned %d bytes for its backing, expected five words: %w", len(answer), ErrBadAnswer)
	}
	if b.policy, err = DecodeUint64(answer[64:96]); err != nil {
		return fmt.Errorf("policy: %w: %v", ErrBadAnswer, err)
	}
	b.Held.SetBytes32(answer[:32])
	b.Owed.SetBytes32(answer[32:64])
	b.Frozen, b.Paused = common.Hash(answer[96:128]) != common.Hash{}, common.Hash(answer[128:]) != common.Hash{}
	return nil
}

// backingRead is what came of reading a backing.
type backingRead struct {
	Backing
	err error
}

// Backing returns the backing of a followed token at the final block of the last update, or why the node did not
// tell it. Before the first update, and without a vault, it is the zero value. Any goroutine may call it.
func (f *Follower) Backing(token common.Address) (Backing, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	read := f.backings[token]
	return read.Backing, read.err
}

// readBackings reads the backings at a final block and returns the tokens whose fault may have changed. A read that
// fails does not hold up the follower, which may be catching up through blocks whose state the node no longer has:
// that token is returned, so that nobody relies on what was known of it.
func (f *Follower) readBackings(ctx context.Context, final Header) (changed []common.Address) {
	if f.backingsAt == final.Hash {
		return nil // whoever takes updates looks for changes only when the final block moves
	}
	f.backingsAt = final.Hash
	for _, token := range f.cfg.Tokens {
		now, err := f.chain.Backing(ctx, final, token)
		f.mu.Lock()
		was := f.backings[token]
		f.backings[token] = backingRead{now, err}
		f.mu.Unlock()
		if err != nil || was.err != nil || now.Fault() != was.Fault() {
			changed = append(changed, token)
		}
	}
	return changed
}

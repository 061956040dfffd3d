package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

// Backing compares a vault's holdings in one token with the amount that it owes, and records the issuer's restrictions.
type Backing struct {
	Held   uint256.Int // the vault's balance, in token units
	Owed   uint256.Int // the sum of its accounts' balances
	Frozen bool        // the issuer forbids transfers from the vault
	Paused bool        // the issuer has paused all transfers

	policy uint64 // the id of the issuer's transfer policy
}

// Fault returns the reason why the vault cannot pay out everything that it owes, or "" if it can.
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

// maxBackings bounds the cache of backings. Validators request only those of the last few final blocks.
const maxBackings = 256

type backingKey struct {
	block common.Hash
	token common.Address
}

// Backing reads the vault's backing in a token at block. The result is cached, so all payments of a block share one
// request. It returns the same errors as [Chain.Account].
func (c *Chain) Backing(ctx context.Context, block Header, token common.Address) (Backing, error) {
	key := backingKey{block.Hash, token}
	b, known := c.backings.Get(key)
	if known {
		return b, nil
	}
	var result hexutil.Bytes
	err := c.call(ctx, callQuery(block, c.opts.Vault, encodeCall(selectorBacking, addressWord(token)), &result))
	if err == nil {
		err = b.decode(result)
	}
	if err != nil {
		return Backing{}, fmt.Errorf("reading the vault's backing in %s at block %d: %w", token, block.Number, err)
	}
	c.backings.Add(key, b)
	return b, nil
}

// decode fills b from the result of the contract's backing function.
func (b *Backing) decode(result []byte) (err error) {
	if len(result) != 5*32 {
		return fmt.Errorf("the vault returned %d bytes for its backing, expected five words: %w", len(result), ErrBadAnswer)
	}
	if b.policy, err = DecodeUint64(result[64:96]); err != nil {
		return fmt.Errorf("policy: %w: %v", ErrBadAnswer, err)
	}
	b.Held.SetBytes32(result[:32])
	b.Owed.SetBytes32(result[32:64])
	b.Frozen, b.Paused = common.Hash(result[96:128]) != common.Hash{}, common.Hash(result[128:]) != common.Hash{}
	return nil
}

// backingRead is the result of reading a backing.
type backingRead struct {
	Backing
	err error
}

// Backing returns the backing of a followed token at the final block of the last update, or the error of that read. It
// returns the zero value before the first update and in a network without a vault. It is safe for concurrent use.
func (f *Follower) Backing(token common.Address) (Backing, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	read := f.backings[token]
	return read.Backing, read.err
}

// readBackings reads the backings at a final block and returns the tokens whose fault may have changed. A failed read
// does not stop the follower, which may be catching up through blocks whose state the node has pruned. That token is
// returned as changed, so that callers discard cached results for it.
func (f *Follower) readBackings(ctx context.Context, final Header) (changed []common.Address) {
	if f.backingsAt == final.Hash {
		return nil // consumers of updates check for changes only when the final block advances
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

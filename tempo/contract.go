package tempo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// CodeHash returns the hash of a contract's code at the latest block, or the zero hash if it has no code.
func (c *Chain) CodeHash(ctx context.Context, contract common.Address) (common.Hash, error) {
	var code hexutil.Bytes
	if err := c.call(ctx, codeQuery(contract, Latest, &code)); err != nil || len(code) == 0 {
		return common.Hash{}, err
	}
	return crypto.Keccak256Hash(code), nil
}

// IsContract reports whether an account has code at the latest block. An EIP-7702 delegation does not count as code.
func (c *Chain) IsContract(ctx context.Context, account common.Address) (bool, error) {
	var code hexutil.Bytes
	err := c.call(ctx, codeQuery(account, Latest, &code))
	_, delegated := types.ParseDelegation(code)
	return len(code) > 0 && !delegated, err
}

// View calls a contract at the latest block and returns the result. The error is a [RevertError] if the call reverts.
func (c *Chain) View(ctx context.Context, contract common.Address, input []byte) ([]byte, error) {
	var result hexutil.Bytes
	err := c.call(ctx, query{"eth_call", []any{callMsg{To: contract, Data: input}, Latest}, &result})
	if revert, ok := revertOf(err); ok {
		return nil, revert
	}
	return result, err
}

// ViewAt calls a contract at the given block and returns the result.
func (c *Chain) ViewAt(ctx context.Context, block Header, contract common.Address, input []byte) ([]byte, error) {
	var result hexutil.Bytes
	err := c.call(ctx, callQuery(block, contract, input, &result))
	return result, err
}

// transactPoll is the interval at which the receipt of a submitted transaction is polled.
const transactPoll = 200 * time.Millisecond

var (
	// ErrReverted means that a transaction was included in a block but reverted. Only its fee was paid.
	ErrReverted = errors.New("the transaction reverted")
	// ErrNotIncluded means that a transaction expired before a block included it. It had no effect.
	ErrNotIncluded = errors.New("the transaction expired before a block included it")
)

// Transact sends calls as one atomic transaction from an account, and waits until a block includes it. The calls are
// executed at most once. After [ErrReverted], [ErrNotIncluded] and [ErrRefused] they have had no effect; after any
// other error they may still be executed.
func (c *Chain) Transact(ctx context.Context, by Payer, gas uint64, calls ...tx76.Call) (common.Hash, error) {
	return c.TransactRecorded(ctx, by, gas, func(Pending) error { return nil }, calls...)
}

// Pending identifies a signed transaction whose outcome may be unknown.
type Pending struct {
	Hash   common.Hash
	Expiry uint64 // chain time
	Block  uint64 // the latest block when it was signed
}

// TransactRecorded is like [Chain.Transact], but sends the transaction only after record has succeeded. A caller that
// stores the argument can find the outcome after a crash with [Chain.Await].
func (c *Chain) TransactRecorded(ctx context.Context, by Payer, gas uint64, record func(Pending) error, calls ...tx76.Call) (common.Hash, error) {
	id, err := c.ChainID(ctx)
	if err != nil {
		return common.Hash{}, err
	}
	head, err := c.Header(ctx, Latest)
	if err != nil {
		return common.Hash{}, err
	}
	// A random past time makes the transaction unique. Otherwise equal calls within one second would be one
	// transaction.
	by.validAfter = rand.Uint64N(head.Time + 1)
	tx, err := by.Sign(id, head.Time, gas, calls...)
	if err == nil {
		err = record(Pending{tx.Hash(), tx.ValidBefore, head.Number})
	}
	if err != nil {
		return common.Hash{}, err
	}
	return c.sendAndWait(ctx, tx)
}

// Await waits until a block includes a transaction or it has expired, and returns the errors of [Chain.Transact]. The
// error wraps [ErrUnavailable] if the node has pruned the receipts that it requires.
func (c *Chain) Await(ctx context.Context, p Pending) error {
	err := c.waitIncluded(ctx, p.Hash, p.Expiry)
	if !errors.Is(err, ErrNotIncluded) {
		return err
	}
	switch kept, failed := c.KeepsReceipts(ctx, p.Block); {
	case failed != nil:
		return failed
	case !kept:
		return fmt.Errorf("the node has pruned the receipts that show whether transaction %s was executed: %w", p.Hash, ErrUnavailable)
	}
	return err
}

// TransactBefore is like [Chain.Transact], but the transaction expires at the given chain time, which must be at most 30
// seconds after the latest block. Equal arguments produce the same transaction, which the chain executes at most once.
func (c *Chain) TransactBefore(ctx context.Context, by Payer, expiry, gas uint64, calls ...tx76.Call) (common.Hash, error) {
	id, err := c.ChainID(ctx)
	if err != nil {
		return common.Hash{}, err
	}
	tx, err := by.Sign(id, expiry-PayerTxLifetime, gas, calls...)
	if err != nil {
		return common.Hash{}, err
	}
	return c.sendAndWait(ctx, tx)
}

// FeePaid returns the fee of an executed transaction, in units of its fee token. The error wraps [ErrUnavailable] if the
// node has no receipt for it.
func (c *Chain) FeePaid(ctx context.Context, tx common.Hash) (uint256.Int, error) {
	fees, errs := c.FeesPaid(ctx, []common.Hash{tx})
	return fees[0], errs[0]
}

// FeesPaid is like [Chain.FeePaid] for many transactions, in as few requests as the node allows. It returns a fee and an
// error for each.
func (c *Chain) FeesPaid(ctx context.Context, txs []common.Hash) ([]uint256.Int, []error) {
	receipts := make([]struct {
		Gas   *hexutil.Uint64 `json:"gasUsed"`
		Price *hexutil.U256   `json:"effectiveGasPrice"`
	}, len(txs))
	queries := make([]query, len(txs))
	for i, tx := range txs {
		queries[i] = receiptQuery(tx, &receipts[i])
	}
	fees, errs := make([]uint256.Int, len(txs)), c.batchEach(ctx, queries)
	for i, r := range receipts {
		switch {
		case errs[i] != nil:
		case r.Gas == nil || r.Price == nil:
			errs[i] = fmt.Errorf("transaction %s has no receipt: %w", txs[i], ErrUnavailable)
		default:
			fees[i] = *Fee(uint64(*r.Gas), (*uint256.Int)(r.Price))
		}
	}
	return fees, errs
}

// Transferred returns the amount of a token that an executed transaction moved from one account to another.
func (c *Chain) Transferred(ctx context.Context, tx common.Hash, token, from, to common.Address) (sum uint256.Int, err error) {
	var r receipt
	if err := c.call(ctx, receiptQuery(tx, &r)); err != nil {
		return sum, err
	}
	if !r.found {
		return sum, fmt.Errorf("transaction %s has no receipt: %w", tx, ErrUnavailable)
	}
	for _, t := range r.transfers.plain {
		if t.Token == token && t.From == from && t.To == to {
			sum.Add(&sum, &t.Amount)
		}
	}
	return sum, nil
}

// sendAndWait submits a transaction with an expiry and waits until a block includes it.
func (c *Chain) sendAndWait(ctx context.Context, tx *tx76.Transaction) (common.Hash, error) {
	hash, err := c.Send(ctx, tx.Encode())
	if err != nil && !errors.Is(err, ErrCheckNonce) {
		return hash, err
	}
	return hash, c.waitIncluded(ctx, hash, tx.ValidBefore)
}

// waitIncluded waits until a block includes a transaction, or until the transaction has expired.
func (c *Chain) waitIncluded(ctx context.Context, hash common.Hash, expiry uint64) error {
	for {
		head, err := c.Header(ctx, Latest) // read before the receipt, or a block in between could include the transaction
		var r receipt
		if err == nil {
			err = c.call(ctx, receiptQuery(hash, &r))
		}
		switch {
		case err != nil && !errors.Is(err, ErrUnreachable) && !errors.Is(err, ErrUnavailable):
			return err
		case err != nil && c.closed.Load():
			return fmt.Errorf("transaction %s is still pending: %w", hash, errClosed)
		case err != nil:
		case r.found && r.success:
			return nil
		case r.found:
			return fmt.Errorf("transaction %s: %w", hash, ErrReverted)
		case head.Time >= expiry:
			return fmt.Errorf("transaction %s: %w", hash, ErrNotIncluded)
		}
		if err := wake.Sleep(ctx, transactPoll); err != nil {
			return fmt.Errorf("transaction %s is still pending: %w", hash, err)
		}
	}
}

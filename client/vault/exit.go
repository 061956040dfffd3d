package vault

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Gas limits of the two steps of an exit. The request uses 45,000 on anvil and over 70,000 on the embedded chain. The
// completion uses as much before its transfer, which the vault makes only if 1,000,000 are left.
const (
	requestExitGas  = 100_000
	completeExitGas = requestExitGas + 1_000_000
)

// MinExitReserve is the least [ExitReserve]: one cent, in units of the fee token.
const MinExitReserve = 10_000

// ExitReserve returns the balance of the fee token that an account needs outside the vault to exit at a base fee. The
// chain requires a balance for the whole gas limit, although it charges only the gas used. The completion needs no tip.
func ExitReserve(baseFee uint64) (reserve uint256.Int) {
	reserve.Add(tippedFee(requestExitGas, baseFee), tempo.Fee(completeExitGas, uint256.NewInt(baseFee)))
	if reserve.LtUint64(MinExitReserve) {
		reserve.SetUint64(MinExitReserve)
	}
	return reserve
}

// Exit describes one of the two steps by which an owner's whole balance of an asset leaves the vault.
type Exit struct {
	Owner common.Address
	Asset netfile.Asset
	// ExitTime is the chain time from which the exit can be completed. It is 0 after a completion.
	ExitTime uint64
	Amount   uint256.Int // paid out by a completion, in token units
	TxHash   common.Hash
}

// String describes the exit for the user.
func (e Exit) String() string {
	return fmt.Sprintf("an exit of %s with its %s", e.Owner, e.Asset.Symbol)
}

// exitStep selects a step of an exit.
type exitStep int

const (
	nextStep exitStep = iota // whichever the account's state calls for
	requestStep
	completeStep
)

// RequestExit starts an exit. Validators certify no payments of the owner until it is completed. The owner must be the
// client's account or a contract. If an exit is already pending, RequestExit sends nothing and returns its time.
func (c *Client) RequestExit(ctx context.Context, asset netfile.Asset, owner common.Address) (Exit, error) {
	account, err := c.Account(ctx, common.Address(asset.Address), owner)
	if err != nil {
		return Exit{}, err
	}
	if account.ExitTime > 0 {
		return Exit{Owner: owner, Asset: asset, ExitTime: account.ExitTime}, nil
	}
	return c.exit(ctx, Exit{Owner: owner, Asset: asset}, requestStep)
}

// CompleteExit pays the owner's balance out of the vault. It returns a [*TooEarlyError] before the exit's time, and
// [ErrNoExit] if none is pending. Repeated or concurrent calls by one account start no new exit.
func (c *Client) CompleteExit(ctx context.Context, asset netfile.Asset, owner common.Address) (Exit, error) {
	return c.exit(ctx, Exit{Owner: owner, Asset: asset}, completeStep)
}

// Exit completes the owner's pending exit, or requests one if none is pending.
func (c *Client) Exit(ctx context.Context, asset netfile.Asset, owner common.Address) (Exit, error) {
	return c.exit(ctx, Exit{Owner: owner, Asset: asset}, nextStep)
}

// PrepareExit is like [Client.Exit], but sends nothing and returns a request for a sponsor.
func (c *Client) PrepareExit(ctx context.Context, asset netfile.Asset, owner common.Address) (*Request, error) {
	e := Exit{Owner: owner, Asset: asset}
	step, _, err := c.checkExit(ctx, c.cfg.Account, e, nextStep)
	if err != nil {
		return nil, err
	}
	return c.prepare(ctx, e.String(), step.gas(), c.exitCalls(e, step))
}

func (c *Client) exit(ctx context.Context, e Exit, want exitStep) (Exit, error) {
	step, _, err := c.checkExit(ctx, c.cfg.Account, e, want)
	if err != nil {
		return Exit{}, err
	}
	hash, err := c.transactWith(ctx, c.payer(), step.gas(), func(payer tempo.Payer) (common.Hash, error) {
		if step == completeStep && c.version == contract.V1 {
			return c.completeOnce(ctx, payer, e)
		}
		return c.cfg.Chain.Transact(ctx, payer, step.gas(), c.exitCalls(e, step)...)
	})
	if err == nil {
		return c.readExit(ctx, e, hash)
	}
	if step == completeStep && (errors.Is(err, tempo.ErrReverted) || errors.Is(err, tempo.ErrRefused)) {
		if _, _, state := c.checkExit(ctx, c.cfg.Account, e, step); errors.Is(state, ErrNoExit) {
			return Exit{}, state // another call completed it first
		}
	}
	return Exit{}, err
}

const (
	completionWindow = 30 // seconds; the longest life of a transaction without a nonce
	// More than this many seconds must be left of a window. The transaction may miss the next block, and the one after it
	// must still precede the expiry.
	completionMargin = 10
)

// completeOnce completes an exit from a version 1 vault, in which a second completion would start a new exit. Chain time is
// divided into windows, and the transaction expires at the end of the window in which the account was read. Completions in
// one window are therefore the same transaction, which the chain executes once, and later windows see its effect.
func (c *Client) completeOnce(ctx context.Context, payer tempo.Payer, e Exit) (common.Hash, error) {
	for {
		_, now, err := c.checkExit(ctx, c.cfg.Account, e, completeStep)
		if err != nil {
			return common.Hash{}, err
		}
		if left := completionWindow - now%completionWindow; left > completionMargin {
			return c.cfg.Chain.TransactBefore(ctx, payer, now+left, completeExitGas, c.exitCalls(e, completeStep)...)
		}
		if err := wake.Sleep(ctx, blockPoll); err != nil {
			return common.Hash{}, err
		}
	}
}

func (s exitStep) gas() uint64 {
	if s == completeStep {
		return completeExitGas
	}
	return requestExitGas
}

func (c *Client) exitCalls(e Exit, step exitStep) []tx76.Call {
	encode := c.version.EncodeRequestExit
	if step == completeStep {
		encode = c.version.EncodeCompleteExit
	}
	return []tx76.Call{{To: &c.address, Input: encode(common.Address(e.Asset.Address), e.Owner)}}
}

// checkExit returns the step that caller can take and the time of the block that shows it, or why the wanted step would fail.
func (c *Client) checkExit(ctx context.Context, caller common.Address, e Exit, want exitStep) (step exitStep, now uint64, err error) {
	if caller != e.Owner {
		isContract, err := c.cfg.Chain.IsContract(ctx, e.Owner)
		if err != nil {
			return 0, 0, err
		}
		if !isContract {
			return 0, 0, errorf(ErrNotOwner, "account %s is not a contract: only its owner can request its exit", e.Owner)
		}
	}
	head, err := c.cfg.Chain.Header(ctx, tempo.Latest)
	if err != nil {
		return 0, 0, err
	}
	account, err := c.accountAt(ctx, head, common.Address(e.Asset.Address), e.Owner)
	switch {
	case err != nil:
		return 0, 0, err
	case account.ExitTime > head.Time:
		return 0, 0, &TooEarlyError{account.ExitTime}
	case account.ExitTime > 0 && want == requestStep:
		return 0, 0, errorf(ErrWouldFail, "%s was already requested", e)
	case account.ExitTime > 0:
		return completeStep, head.Time, nil
	case want == completeStep:
		return 0, 0, errorf(ErrNoExit, "account %s has no pending exit of %s: it was already completed, or never requested", e.Owner, e.Asset.Symbol)
	case account.Balance.IsZero():
		return 0, 0, errorf(ErrInvalid, "account %s has no %s in the vault", e.Owner, e.Asset.Symbol)
	}
	return requestStep, head.Time, nil
}

// readExit adds the effect of an executed transaction to e, and waits until it is final.
func (c *Client) readExit(ctx context.Context, e Exit, hash common.Hash) (Exit, error) {
	token := common.Address(e.Asset.Address)
	account, err := c.Account(ctx, token, e.Owner)
	if err == nil && account.ExitTime == 0 {
		e.Amount, err = c.cfg.Chain.Transferred(ctx, hash, token, c.address, e.Owner)
	}
	if err != nil {
		return Exit{}, &UnreadError{hash, err}
	}
	if err := c.awaitFinal(ctx, hash); err != nil {
		return Exit{}, err
	}
	e.ExitTime, e.TxHash = account.ExitTime, hash
	return e, nil
}

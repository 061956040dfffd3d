package client

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// Vault returns the client for deposits, exits and settlements of one of the wallet's accounts. The zero address selects
// the first. When one of its calls returns, the wallet's funds reflect it. For withdrawals, see [vault.Withdraw].
//
// It requires the network and the chain of [Config.SelfSettlement], which [ConfigOn] sets. The error wraps
// [vault.ErrInvalid] if the network has no vault.
func (c *Client) Vault(account common.Address) (*vault.Client, error) {
	cfg, err := c.vaultConfig(account)
	if err != nil {
		return nil, err
	}
	return vault.New(cfg)
}

func (c *Client) vaultConfig(account common.Address) (vault.Config, error) {
	account = cmp.Or(account, c.address)
	if err := cmp.Or(c.checkOpen(), c.checkAccount(account)); err != nil {
		return vault.Config{}, err
	}
	return vault.Config{
		Network: c.cfg.SelfSettlement.Network, Rules: c.cfg.Rules, Chain: c.cfg.SelfSettlement.Chain, Account: account,
		Key:    func() (*ecdsa.PrivateKey, error) { return c.accounts.signer(account).key, c.checkOpen() },
		Notify: func(message string) { logger.Infow("a vault operation continues", "detail", message) },
		AwaitFinal: func(ctx context.Context, block uint64) (err error) {
			ctx, finish := c.untilClosed(ctx)
			defer finish(&err)
			return c.planner.AwaitBlock(ctx, block)
		},
	}, nil
}

// vaultRecord is the stored form of a deposit or a step of an exit that has an idempotency key.
type vaultRecord struct {
	Order  walletapi.VaultOrder
	Result walletapi.VaultResult
	// Sent is written before a deposit is sent. The steps of an exit need no such record, because the vault executes each
	// only once.
	Sent tempo.Pending
	Done bool
}

// vaultOperation is one attempt at an order within the daily limit. It holds the lock of its key.
type vaultOperation struct {
	vaultRecord
	c     *Client
	key   common.Hash
	asset netfile.Asset
	vault *vault.Client
	fees  *allowanceBudget
}

// vaultOnce executes an order within the daily limit, unless its key has done so before.
func (c *Client) vaultOnce(ctx context.Context, key string, o walletapi.VaultOrder) (_ walletapi.VaultResult, before bool, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	hash := crypto.Keccak256Hash([]byte(storekey.ClientVaultOrder), []byte(key)) // distinct from the keys of payments
	if err := c.keyLocks.LockContext(ctx, hash); err != nil {
		return walletapi.VaultResult{}, false, err
	}
	defer c.keyLocks.Unlock(hash)
	op, err := c.loadVaultOperation(hash, o)
	if err != nil {
		return walletapi.VaultResult{}, false, err
	}
	if before, err = op.resume(ctx); !before && err == nil {
		err = op.execute(ctx)
	}
	return op.Result, before, err
}

func (c *Client) loadVaultOperation(key common.Hash, o walletapi.VaultOrder) (*vaultOperation, error) {
	op := &vaultOperation{vaultRecord: vaultRecord{Order: o}, c: c, key: key}
	cfg, err := c.vaultConfig(o.Account)
	if err != nil {
		return nil, err
	}
	op.fees = &allowanceBudget{allowance: c.allowance, token: o.Asset}
	cfg.Budget, cfg.RecordDeposit = op.fees, op.recordDeposit
	if op.vault, err = vault.New(cfg); err != nil {
		return nil, err
	}
	if op.asset, err = cfg.Network.AssetNamed(o.Asset.Hex()); err != nil {
		return nil, err
	}
	value, err := c.cfg.Store.Get(op.storeKey())
	if value == nil || err != nil {
		return op, err
	}
	if err := rlp.DecodeBytes(value, &op.vaultRecord); err != nil {
		return nil, fmt.Errorf("store is damaged: vault operation: %w", err)
	}
	if op.Order != o {
		return nil, fmt.Errorf("%w: transaction %s", ErrKeyReused, op.Result.TxHash)
	}
	return op, nil
}

func (op *vaultOperation) storeKey() []byte {
	return append([]byte(storekey.ClientVaultOrder), op.key[:]...)
}

func (op *vaultOperation) store() error {
	value, err := rlp.EncodeToBytes(&op.vaultRecord)
	if err != nil {
		return fmt.Errorf("encoding vault operation: %w", err)
	}
	return op.c.cfg.Store.Put(map[string][]byte{string(op.storeKey()): value}, true)
}

// recordDeposit implements [vault.Config.RecordDeposit].
func (op *vaultOperation) recordDeposit(d vault.Deposit, sent tempo.Pending) error {
	op.Result, op.Sent = walletapi.VaultResult{TxHash: sent.Hash, Amount: d.Amount, Reserve: d.Reserve}, sent
	return op.store()
}

// resume reports whether an earlier attempt has succeeded. If its outcome is open, resume waits for it.
func (op *vaultOperation) resume(ctx context.Context) (done bool, err error) {
	if op.Done || op.Sent == (tempo.Pending{}) {
		return op.Done, nil
	}
	switch err := op.vault.Await(ctx, op.Sent); {
	case hadNoEffect(err):
		return false, op.forget()
	case err != nil:
		return false, err
	}
	op.Done = true
	return true, op.store()
}

// forget frees the key and the limit after an attempt that has moved nothing.
func (op *vaultOperation) forget() error {
	op.vaultRecord = vaultRecord{Order: op.Order}
	return errors.Join(op.c.cfg.Store.Put(map[string][]byte{string(op.storeKey()): nil}, false), op.c.allowance.setCharge(op.key, op.Order.Asset, uint256.Int{}))
}

func hadNoEffect(err error) bool {
	return errors.Is(err, tempo.ErrNotIncluded) || errors.Is(err, tempo.ErrReverted) || errors.Is(err, tempo.ErrRefused)
}

func (op *vaultOperation) execute(ctx context.Context) error {
	amount, err := op.amount(ctx)
	if err == nil {
		err = op.c.allowance.setCharge(op.key, op.Order.Asset, amount)
	}
	if err != nil {
		return err
	}
	if err = op.send(ctx, &amount); err == nil {
		op.Done = true
		return op.store()
	}
	if hadNoEffect(err) || !op.fees.reserved {
		if failed := op.forget(); failed != nil {
			return errors.Join(err, failed)
		}
	}
	if e, ok := errors.AsType[*vault.BudgetError](err); ok { // the amount fits into the limit, but the fee does not
		_, left, failed := op.c.allowance.Left(op.fees.token)
		return cmp.Or(failed, error(&LimitError{op.fees.token, saturatingSub(left, e.Fee)}))
	}
	return err
}

// amount returns what the order counts against the limit. An exit counts when it is requested.
func (op *vaultOperation) amount(ctx context.Context) (uint256.Int, error) {
	switch o := &op.Order; {
	case o.Action == walletapi.RequestExit:
		account, err := op.vault.Account(ctx, o.Asset, o.Account)
		if account.ExitTime > 0 {
			return uint256.Int{}, err
		}
		return account.Balance, err
	case o.All:
		return op.vault.Depositable(ctx, op.asset)
	}
	return op.Order.Amount, nil
}

func (op *vaultOperation) send(ctx context.Context, amount *uint256.Int) error {
	step := op.vault.RequestExit
	switch op.Order.Action {
	case walletapi.Deposit:
		_, err := op.vault.Deposit(ctx, op.asset, amount) // recordDeposit sets the result
		return err
	case walletapi.CompleteExit:
		step = op.vault.CompleteExit
	}
	e, err := step(ctx, op.asset, op.Order.Account)
	op.Result = walletapi.VaultResult{TxHash: e.TxHash, Amount: e.Amount, ExitTime: e.ExitTime}
	return err
}

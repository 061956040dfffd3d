package walletapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// VaultAction names a transaction that a wallet's account sends to the vault. The values are stored.
type VaultAction string

// The values of VaultAction.
const (
	Deposit      VaultAction = "deposit"
	RequestExit  VaultAction = "request"
	CompleteExit VaultAction = "complete"
)

// VaultOrder is a deposit or a step of an exit. The order of its fields is part of the store format.
type VaultOrder struct {
	Action         VaultAction
	Account, Asset common.Address
	Amount         uint256.Int // of a deposit, unless All is set
	All            bool
}

// VaultResult is the effect of a VaultOrder. The order of its fields is part of the store format.
type VaultResult struct {
	TxHash          common.Hash // zero if an exit was already pending
	Amount, Reserve uint256.Int // see vault.Deposit and vault.Exit
	ExitTime        uint64
}

// vaultInput holds the fields that all requests about the vault have.
type vaultInput struct {
	From  *string `json:"from"`
	Asset *string `json:"asset"`
}

// vaultAmountInput is the request body of a deposit or a withdrawal.
type vaultAmountInput struct {
	vaultInput
	Amount string `json:"amount"` // units, or "all"
}

// vaultResponse has the fields that allegro vault prints.
type vaultResponse struct {
	Schema   string          `json:"schema"`
	Vault    netfile.Address `json:"vault"`
	Account  netfile.Address `json:"account"`
	TxHash   *string         `json:"chain_tx_hash"`
	Amount   *string         `json:"amount"`
	ExitTime *string         `json:"exit_time"`
	Reserve  string          `json:"exit_reserve,omitempty"`
	Before   bool            `json:"done_before"`
}

// readKeyed reads the body of a request that moves money, and returns its idempotency key, which is required.
func readKeyed(r *http.Request, into any) (string, error) {
	if err := httpkit.ReadWithoutNulls(r, into); err != nil {
		return "", err
	}
	key, err := httpkit.IdempotencyKey(r)
	if key == "" {
		return "", cmp.Or(err, errNoKey)
	}
	return keyPrefix + key, nil
}

func (h *httpAPI) postDeposit(ctx context.Context, r *http.Request) (any, error) {
	var in vaultAmountInput
	key, err := readKeyed(r, &in)
	if err != nil {
		return nil, err
	}
	o, amount := VaultOrder{Action: Deposit, All: isAll(in.Amount)}, &in.Amount
	if o.All {
		amount = nil
	}
	return h.runVaultOrder(ctx, r, key, o, &in.vaultInput, amount)
}

func (h *httpAPI) postExit(ctx context.Context, r *http.Request) (any, error) {
	var in struct {
		vaultInput
		Step VaultAction `json:"step"`
	}
	key, err := readKeyed(r, &in)
	if err != nil {
		return nil, err
	}
	if in.Step != RequestExit && in.Step != CompleteExit {
		return nil, httpkit.BadRequestf("step %q must be %s or %s", in.Step, RequestExit, CompleteExit)
	}
	return h.runVaultOrder(ctx, r, key, VaultOrder{Action: in.Step}, &in.vaultInput, nil)
}

// runVaultOrder completes an order from the input and executes it.
func (h *httpAPI) runVaultOrder(ctx context.Context, r *http.Request, key string, o VaultOrder, in *vaultInput, amount *string) (_ any, err error) {
	if o.Account, err = h.ownAccount("from", in.From); err != nil {
		return nil, err
	}
	asset, err := optionalAsset(in.Asset, "")
	if err != nil {
		return nil, err
	}
	var units *uint256.Int
	if o.Asset, units, err = h.money(viaHTTP, asset, amount); err != nil {
		return nil, err
	}
	o.Amount = *cmp.Or(units, new(uint256.Int))
	leave, err := h.kit.Enter(r)
	if err != nil {
		return nil, err
	}
	defer leave()
	result, before, err := h.wallet.VaultLimited(ctx, key, o)
	if err != nil {
		return nil, vaultError(err)
	}
	doc := vaultResponse{Schema: "allegro.vault/v1", Vault: h.server.File.Chain.Vault, Account: netfile.Address(o.Account), Before: before}
	if result.TxHash != (common.Hash{}) {
		doc.TxHash = new(result.TxHash.Hex())
	}
	if result.ExitTime > 0 {
		doc.ExitTime = document.Decimal(result.ExitTime)
	} else {
		doc.Amount = new(result.Amount.Dec())
	}
	if !result.Reserve.IsZero() {
		doc.Reserve = result.Reserve.Dec()
	}
	return doc, nil
}

// vaultError converts the errors of package vault that carry numbers. The table replies has the others.
func vaultError(err error) error {
	if e, ok := errors.AsType[*vault.FeeError](err); ok {
		return &httpkit.Error{
			Status: http.StatusPaymentRequired, Code: string(fastpay.InsufficientFunds), Message: err.Error(), Hint: "withdraw some of the fee token first",
			Details: map[string]any{"outside": e.Balance.Dec(), "fee": e.Fee.Dec()},
		}
	}
	if e, ok := errors.AsType[*vault.TooEarlyError](err); ok {
		return &httpkit.Error{Status: http.StatusConflict, Code: "TOO_EARLY", Message: err.Error(), Details: map[string]any{"exit_time": document.Decimal(e.ExitTime)}}
	}
	return err
}

// postWithdrawal pays out to the payer's own account, and responds when that payment is final or has failed.
func (h *httpAPI) postWithdrawal(ctx context.Context, r *http.Request) (any, error) {
	var in vaultAmountInput
	key, err := readKeyed(r, &in)
	if err != nil {
		return nil, err
	}
	owner, err := h.ownAccount("from", in.From)
	if err != nil {
		return nil, err
	}
	leave, err := h.kit.Enter(r)
	if err != nil {
		return nil, err
	}
	defer leave()
	id, before, err := h.pay(ctx, viaHTTP, &payInput{
		From: in.From, To: owner.Hex(), Amount: &in.Amount, Asset: in.Asset, Payout: true, parents: planner.Parents{Auto: true}, key: key,
	})
	if err != nil {
		return nil, err
	}
	doc := paymentResponse{Before: &before}
	if _, err := h.describe(id); err != nil {
		return nil, err // Wait would not return for a payment that the wallet no longer holds
	}
	stage, err := h.wallet.Wait(ctx, id, fastpay.StageFinalized)
	switch {
	case err != nil:
		return nil, fmt.Errorf("withdrawal %s is signed but not final: %w", id, err)
	case stage != fastpay.StageFinalized:
		return nil, &contextError{error: fmt.Errorf("%w: %s is %s", errNotWithdrawn, id, stage), payment: id}
	}
	doc.Payment, err = h.describe(id)
	return doc, err
}

package vault

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// sponsorTimeout bounds a sponsor's wait for a block. The transaction stays valid much longer.
const sponsorTimeout = 2 * time.Minute

// Sponsored is the result of [Client.Sponsor]. At most one field is set.
type Sponsored struct {
	Deposit    *Deposit
	Exit       *Exit
	Settlement *Settlement
}

// QCError means that a QC in a [Request] does not verify. It matches [ErrBadRequest].
type QCError struct {
	Index int // from 0, counting Payments before ReliedOn
	Err   error
}

// Error implements error.
func (e *QCError) Error() string {
	return fmt.Sprintf("QC %d of the file does not verify: %v", e.Index+1, e.Err)
}

// Unwrap returns [ErrBadRequest] and the cause.
func (e *QCError) Unwrap() []error { return []error{ErrBadRequest, e.Err} }

// prepare signs calls for a sponsor.
func (c *Client) prepare(ctx context.Context, description string, gas uint64, calls []tx76.Call) (_ *Request, err error) {
	payer := c.payer()
	if payer.Key, err = c.key(ctx); err != nil {
		return nil, err
	}
	tx, err := c.cfg.Chain.SignForSponsor(ctx, payer, gas, calls...)
	if err != nil {
		return nil, err
	}
	return &Request{Schema: requestSchema, Transaction: tx.Encode(), Description: description, Expiry: tx.ValidBefore}, nil
}

// Sponsor sends another account's request and pays its chain fee. It refuses a transaction that is anything but a deposit
// or a step of an exit, or that would fail. A settlement takes missing QCs from source, which may be nil, and returns what
// [Client.Settle] does. Set [Config.Budget] to limit the cost of a stranger's request.
func (c *Client) Sponsor(ctx context.Context, r *Request, source QCSource) (Sponsored, error) {
	if len(r.Transaction) > 0 {
		return c.sponsorTransaction(ctx, r.Transaction)
	}
	var qcs []*fastpay.QC
	for i, raw := range slices.Concat(r.Payments, r.ReliedOn) {
		qc, err := c.cfg.Rules.ParseQC(raw)
		if err != nil {
			return Sponsored{}, &QCError{i, err}
		}
		qcs = append(qcs, qc)
	}
	s, err := c.Settle(ctx, qcs[:len(r.Payments)], withQCs(qcs, source))
	return Sponsored{Settlement: s}, err
}

func (c *Client) sponsorTransaction(ctx context.Context, raw []byte) (Sponsored, error) {
	tx, err := tempo.ParseUnpaid(raw, c.cfg.Rules.ChainID())
	if err != nil {
		return Sponsored{}, errorf(ErrBadRequest, "the file's transaction does not verify: %w", err)
	}
	op, step := c.recognize(tx)
	switch {
	case op == Sponsored{}:
		return op, errorf(ErrBadRequest, "the file's transaction is neither a deposit nor an exit in the vault of network %s", c.cfg.Network.Name)
	case tx.Sender == c.cfg.Account:
		return Sponsored{}, errorf(ErrInvalid, "an account cannot sponsor itself: give the file to another account, or send the transaction without a sponsor")
	}
	switch err := c.cfg.Chain.CheckUnpaid(ctx, tx); {
	case errors.Is(err, tempo.ErrCheckNonce):
		return Sponsored{}, errorf(ErrRequestStale, "the file's nonce is already used: this or another transaction of %s was executed", tx.Sender)
	case errors.Is(err, tempo.ErrNotIncluded):
		return Sponsored{}, errorf(ErrRequestExpired, "the file expired at %s", formatTime(tx.ValidBefore))
	case err != nil:
		return Sponsored{}, err
	}
	if d := op.Deposit; d != nil {
		if err = c.checkDeposit(ctx, *d); err == nil {
			d.TxHash, err = c.payFor(ctx, tx, depositGas, d)
		}
		if err == nil {
			err = c.awaitFinal(ctx, d.TxHash)
		}
	} else if step, _, err = c.checkExit(ctx, tx.Sender, *op.Exit, step); err == nil {
		var hash common.Hash
		if hash, err = c.payFor(ctx, tx, step.gas(), op.Exit); err == nil {
			*op.Exit, err = c.readExit(ctx, *op.Exit, hash)
		}
	}
	if err != nil {
		return Sponsored{}, err
	}
	return op, nil
}

// payFor sends tx at the account's cost, provided that its gas limit covers gas.
func (c *Client) payFor(ctx context.Context, tx *tempo.Unpaid, gas uint64, op fmt.Stringer) (common.Hash, error) {
	if !tx.Covers(gas) {
		return common.Hash{}, errorf(ErrRequestStale, "%s would fail: the file allows too little gas", op)
	}
	balance, err := c.Outside(ctx, c.feeToken, c.cfg.Account)
	if err != nil {
		return common.Hash{}, err
	}
	return c.spend(ctx, tx.Fee(), &balance, func(key *ecdsa.PrivateKey) (common.Hash, error) {
		c.notify("paying at most %s for %s", formatFee(tx.Fee()), op)
		ctx, cancel := context.WithTimeout(ctx, sponsorTimeout)
		defer cancel()
		return c.cfg.Chain.Sponsor(ctx, tempo.Payer{Key: key, FeeToken: c.feeToken}, tx)
	})
}

// recognize returns the deposit or the step of an exit whose calls equal those of tx, byte for byte.
func (c *Client) recognize(tx *tempo.Unpaid) (Sponsored, exitStep) {
	if len(tx.Calls) == 0 {
		return Sponsored{}, 0
	}
	matches := func(calls []tx76.Call) bool {
		return slices.EqualFunc(tx.Calls, calls, func(a, b tx76.Call) bool {
			return a.To != nil && *a.To == *b.To && a.Value.IsZero() && bytes.Equal(a.Input, b.Input)
		})
	}
	// The last argument is the amount of a deposit, or the owner of an exit.
	last := common.BytesToHash(tx.Calls[len(tx.Calls)-1].Input)
	steps := []exitStep{requestStep, completeStep}
	if c.version == contract.V1 {
		steps = []exitStep{nextStep} // both steps have the same calldata
	}
	for _, asset := range c.cfg.Network.Assets {
		d := Deposit{Owner: tx.Sender, Asset: asset, Amount: *new(uint256.Int).SetBytes(last[16:])}
		if !d.Amount.IsZero() && matches(c.depositCalls(d)) {
			return Sponsored{Deposit: &d}, 0
		}
		for _, step := range steps {
			if e := (Exit{Owner: common.Address(last[12:]), Asset: asset}); matches(c.exitCalls(e, step)) {
				return Sponsored{Exit: &e}, step
			}
		}
	}
	return Sponsored{}, 0
}

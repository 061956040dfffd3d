package vault

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// depositGas is the gas limit of a deposit.
const depositGas = 1_500_000

// Deposit describes money that its owner moves into the vault.
type Deposit struct {
	Owner  common.Address
	Asset  netfile.Asset
	Amount uint256.Int // in token units
	// Reserve is the amount that stays outside for the fees of an exit. It is zero for assets other than the fee token, and
	// in the result of [Client.Sponsor].
	Reserve uint256.Int
	TxHash  common.Hash // zero if the deposit was only prepared
}

// String describes the deposit for the user.
func (d Deposit) String() string {
	return fmt.Sprintf("a deposit of %s %s by %s", netfile.FormatAmount(d.Amount, d.Asset.Decimals), d.Asset.Symbol, d.Owner)
}

// Deposit moves an amount into the vault and returns when it is final, so that it can be spent. If amount is nil, it
// deposits [Client.Depositable].
//
// It refuses a vault that is known not to be the network's or that cannot pay out. If the creation of a version 1 vault
// cannot be verified, it sends a warning to [Config.Notify] and proceeds.
func (c *Client) Deposit(ctx context.Context, asset netfile.Asset, amount *uint256.Int) (Deposit, error) {
	d, outside, err := c.planDeposit(ctx, asset, amount, depositGas)
	if err != nil {
		return Deposit{}, err
	}
	payer := c.payer()
	if common.Address(asset.Address) == c.feeToken { // the deposit's fee must not reduce the amount or the reserve
		spare := new(uint256.Int).Sub(&outside, &d.Amount)
		payer = payer.Within(depositGas, spare.Sub(spare, &d.Reserve))
	}
	record := func(sent tempo.Pending) error { return c.cfg.RecordDeposit(d, sent) }
	d.TxHash, err = c.transactWith(ctx, payer, depositGas, func(payer tempo.Payer) (common.Hash, error) {
		return c.cfg.Chain.TransactRecorded(ctx, payer, depositGas, record, c.depositCalls(d)...)
	})
	if err != nil {
		return d, err
	}
	return d, c.awaitFinal(ctx, d.TxHash)
}

// Depositable returns the largest possible deposit: everything that is not needed for fees, including those of an exit.
func (c *Client) Depositable(ctx context.Context, asset netfile.Asset) (uint256.Int, error) {
	d, _, err := c.planDeposit(ctx, asset, nil, depositGas)
	return d.Amount, err
}

// PrepareDeposit is like [Client.Deposit], but sends nothing and returns a request for a sponsor.
func (c *Client) PrepareDeposit(ctx context.Context, asset netfile.Asset, amount *uint256.Int) (Deposit, *Request, error) {
	d, _, err := c.planDeposit(ctx, asset, amount, 0)
	if err != nil {
		return Deposit{}, nil, err
	}
	request, err := c.prepare(ctx, d.String(), depositGas, c.depositCalls(d))
	return d, request, err
}

// planDeposit returns a checked deposit and the owner's balance outside. ownGas is the gas that the owner pays for.
func (c *Client) planDeposit(ctx context.Context, asset netfile.Asset, amount *uint256.Int, ownGas uint64) (d Deposit, outside uint256.Int, err error) {
	d = Deposit{Owner: c.cfg.Account, Asset: asset}
	if outside, err = c.Outside(ctx, common.Address(asset.Address), d.Owner); err != nil {
		return d, outside, err
	}
	var kept, most uint256.Int
	if common.Address(asset.Address) == c.feeToken {
		baseFee, err := c.cfg.Chain.BaseFee(ctx)
		if err != nil {
			return d, outside, err
		}
		d.Reserve = ExitReserve(baseFee)
		kept.Add(&d.Reserve, tippedFee(ownGas, baseFee))
	}
	if outside.Gt(&kept) {
		most.Sub(&outside, &kept)
	}
	if d.Amount = most; amount != nil {
		d.Amount = *amount
	}
	if d.Amount.IsZero() || d.Amount.Gt(&most) {
		return d, outside, errorf(ErrInvalid, "account %s has %s outside the vault, of which %s is reserved for fees, including those of an exit: a deposit must be above 0 and at most %s",
			d.Owner, netfile.FormatAmount(outside, asset.Decimals), formatFee(&kept), netfile.FormatAmount(most, asset.Decimals))
	}
	return d, outside, c.checkDeposit(ctx, d)
}

// depositCalls approves exactly the amount. A lasting approval would let an access key with few rights empty the account.
func (c *Client) depositCalls(d Deposit) []tx76.Call {
	token := common.Address(d.Asset.Address)
	return []tx76.Call{
		{To: &token, Input: tempo.EncodeApprove(c.address, &d.Amount)},
		{To: &c.address, Input: contract.EncodeDeposit(token, d.Amount.ToBig())},
	}
}

// checkDeposit returns why a deposit would fail or be unsafe.
func (c *Client) checkDeposit(ctx context.Context, d Deposit) error {
	chain, token := c.cfg.Chain, common.Address(d.Asset.Address)
	code, err := chain.CodeHash(ctx, c.address)
	if err != nil {
		return err
	}
	if code != c.version.CodeHash() {
		return errorf(ErrInvalid, "the chain has no vault at %s, which the network file names", c.address)
	}
	switch err := peer.VerifyVaultCreation(ctx, chain, c.cfg.Rules); {
	case errors.Is(err, peer.ErrVaultUnverified):
		c.notify("warning: %v; the vault's deployer may be able to take deposits", err)
	case errors.Is(err, peer.ErrWrongVault):
		return errorf(ErrWouldFail, "%s was not made: %w", d, err)
	case err != nil:
		return err
	}
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return err
	}
	backing, err := chain.Backing(ctx, head, token)
	if err != nil {
		return err
	}
	if fault := backing.Fault(); fault != "" {
		return errorf(ErrWouldFail, "%s was not made because the vault could not pay it back: %s", d, fault)
	}
	outside, err := chain.BalanceAt(ctx, head.Number, head.Hash, token, d.Owner)
	if err == nil && outside.Lt(&d.Amount) {
		err = errorf(ErrWouldFail, "%s would fail: the account has %s outside the vault", d, netfile.FormatAmount(outside, d.Asset.Decimals))
	}
	return err
}

package main

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/urfave/cli/v3"
)

// Gas limits of an exit's two calls. The first one uses 45,000 on anvil and over 70,000 on the embedded chain. So does the
// second before it pays out, which the vault does only while 1,000,000 are left.
const (
	askExitGas = 100_000
	payExitGas = askExitGas + 1_000_000
)

// cent is in units of the fee token.
const cent = 10_000

// exitReserve is what an account needs outside to leave the vault: a cent, or more at a base fee at which a cent does not
// do. The chain wants the fee of the whole gas limit to be there, though it takes that of the gas used. The second call
// can do without a tip.
func exitReserve(baseFee uint64) (reserve uint256.Int) {
	if reserve.Add(tippedFee(askExitGas, baseFee), tempo.Fee(payExitGas, uint256.NewInt(baseFee))).LtUint64(cent) {
		reserve.SetUint64(cent)
	}
	return reserve
}

// tippedFee is what gas costs at a base fee with the usual tip.
func tippedFee(gas, baseFee uint64) *uint256.Int {
	return tempo.Fee(gas, new(uint256.Int).AddUint64(uint256.NewInt(baseFee), tempo.UsualTip))
}

// vaultExit is one of the two calls by which all that an owner has of an asset leaves the vault.
type vaultExit struct {
	caller, owner common.Address
	asset         netfile.Asset
}

func exitVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if err := takesNothing(cmd); err != nil {
		return err
	}
	return inVault(ctx, cmd, func(s *safe) error {
		asset, err := s.assetOf()
		if err != nil {
			return err
		}
		e := vaultExit{caller: s.owner, owner: s.owner, asset: asset}
		if cmd.IsSet("account") {
			contacts, err := s.home.Contacts()
			if err != nil {
				return fail(exitUsage, "%w", err)
			}
			if e.owner, err = contacts.Resolve(cmd.String("account")); err != nil {
				return fail(exitUsage, "--account: %w", err)
			}
		}
		return s.carryOut(ctx, e, asJSON)
	})
}

func (e vaultExit) String() string {
	return fmt.Sprintf("an exit of %s with its %s", e.owner, e.asset.Symbol)
}

func (e vaultExit) calls(contract common.Address) []tx76.Call {
	return []tx76.Call{{To: &contract, Input: vault.EncodeExit(common.Address(e.asset.Address), e.owner)}}
}

func (e vaultExit) check(ctx context.Context, s *safe) (uint64, error) {
	if e.caller != e.owner {
		isContract, err := s.chain.IsContract(ctx, e.owner)
		if err != nil {
			return 0, err
		}
		if !isContract {
			return 0, withHint(fail(exitUsage, "account %s is no contract: only its owner can ask for its exit", e.owner),
				"the owner runs vault exit --out FILE, and you pay with allegro vault sponsor FILE")
		}
	}
	account, err := s.account(ctx, common.Address(e.asset.Address), e.owner)
	if err != nil {
		return 0, err
	}
	head, err := s.chain.Header(ctx, tempo.Latest)
	switch {
	case err != nil:
		return 0, err
	case account.Exit > head.Time:
		return 0, fail(exitDeadline, "the money can leave from %s on: call this again then", timeText(account.Exit))
	case account.Exit > 0:
		return payExitGas, nil
	case account.Balance.Sign() == 0:
		return 0, fail(exitUsage, "account %s has no %s in the vault", e.owner, e.asset.Symbol)
	}
	return askExitGas, nil
}

func (e vaultExit) report(ctx context.Context, s *safe, hash common.Hash, asJSON bool) error {
	token, doc := common.Address(e.asset.Address), s.document(e.owner, hash)
	account, err := s.account(ctx, token, e.owner)
	if err != nil {
		return unreadEffect(hash, err)
	}
	if account.Exit > 0 {
		doc.Exit = new(fmt.Sprint(account.Exit))
		return s.tell(asJSON, doc, "the money can leave from %s on, by a second allegro vault exit; until then nobody certifies a payment of the account", timeText(account.Exit))
	}
	amount, err := s.chain.Transferred(ctx, hash, token, s.address, e.owner)
	if err != nil {
		return unreadEffect(hash, err)
	}
	doc.Amount = new(amount.Dec())
	return s.tell(asJSON, doc, "%s %s have left the vault, by transaction %s", netfile.FormatAmount(amount, e.asset.Decimals), e.asset.Symbol, hash)
}

// unreadEffect is the error of a transaction that a block has, when the node does not tell more.
func unreadEffect(hash common.Hash, err error) error {
	return fail(exitUntold, "a block has transaction %s, and what it did could not be read: %w", hash, err)
}

package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/urfave/cli/v3"
)

// depositGas is the gas limit of a deposit.
const depositGas = 1_500_000

// deposit is money that its owner puts into the vault.
type deposit struct {
	owner   common.Address
	asset   netfile.Asset
	amount  uint256.Int
	reserve uint256.Int // that was left outside for an exit; a sponsor does not know it
}

func depositVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	text, err := takesOne(cmd, "AMOUNT")
	if err != nil {
		return err
	}
	return inVault(ctx, cmd, func(s *safe) error {
		asset, err := s.assetOf()
		if err != nil {
			return err
		}
		return s.depositAmount(ctx, asset, text, asJSON)
	})
}

// depositAmount puts an amount into the vault, or all that need not stay outside for fees.
func (s *safe) depositAmount(ctx context.Context, asset netfile.Asset, text string, asJSON bool) error {
	outside, err := s.outside(ctx, common.Address(asset.Address), s.owner)
	if err != nil {
		return err
	}
	d := deposit{owner: s.owner, asset: asset}
	paysFees := common.Address(asset.Address) == s.payer.FeeToken
	var stays, most uint256.Int
	if paysFees {
		baseFee, err := s.chain.BaseFee(ctx)
		if err != nil {
			return err
		}
		d.reserve = exitReserve(baseFee)
		if stays = d.reserve; !s.cmd.IsSet("out") {
			stays.Add(&stays, tippedFee(depositGas, baseFee))
		}
	}
	if outside.Gt(&stays) {
		most.Sub(&outside, &stays)
	}
	if d.amount = most; !strings.EqualFold(text, "all") {
		if d.amount, err = netfile.ParseAmount(text, asset.Decimals); err != nil {
			return fail(exitUsage, "%w", err)
		}
	}
	if d.amount.IsZero() || d.amount.Gt(&most) {
		return fail(exitUsage, "account %s has %s outside the vault, of which %s stay for fees, those of an exit too: a deposit is above 0 and at most %s",
			s.owner, netfile.FormatAmount(outside, asset.Decimals), s.text(&stays), netfile.FormatAmount(most, asset.Decimals))
	}
	sender := *s
	if paysFees && !s.cmd.IsSet("out") { // the deposit's own fee must take nothing of the amount or the reserve
		spare := new(uint256.Int).Sub(&outside, &d.amount)
		sender.payer = s.payer.Within(depositGas, spare.Sub(spare, &d.reserve))
	}
	return sender.carryOut(ctx, d, asJSON)
}

func (d deposit) String() string {
	return fmt.Sprintf("a deposit of %s %s by %s", netfile.FormatAmount(d.amount, d.asset.Decimals), d.asset.Symbol, d.owner)
}

// calls approve no more than the amount: with a lasting approval an access key of small rights could empty the account.
func (d deposit) calls(contract common.Address) []tx76.Call {
	token := common.Address(d.asset.Address)
	return []tx76.Call{{To: &token, Input: tempo.EncodeApprove(contract, &d.amount)}, {To: &contract, Input: vault.EncodeDeposit(token, d.amount.ToBig())}}
}

func (d deposit) check(ctx context.Context, s *safe) (uint64, error) {
	code, err := s.chain.CodeHash(ctx, s.address)
	if err != nil {
		return 0, err
	}
	if code != vault.CodeHash() {
		return 0, fail(exitUsage, "the chain has no vault at %s, which %s names", s.address, s.home.NetworkPath())
	}
	head, err := s.chain.Header(ctx, tempo.Latest)
	if err != nil {
		return 0, err
	}
	backing, err := s.chain.Backing(ctx, head, common.Address(d.asset.Address))
	if err != nil {
		return 0, err
	}
	if fault := backing.Fault(); fault != "" {
		return 0, fail(exitRejected, "%s was not made, since the vault could not pay it back: %s", d, fault)
	}
	outside, err := s.outside(ctx, common.Address(d.asset.Address), d.owner)
	if err == nil && outside.Lt(&d.amount) {
		err = fail(exitRejected, "%s would fail: the account has %s outside the vault", d, netfile.FormatAmount(outside, d.asset.Decimals))
	}
	return depositGas, err
}

func (d deposit) report(_ context.Context, s *safe, hash common.Hash, asJSON bool) error {
	doc := s.document(d.owner, hash)
	doc.Amount = new(d.amount.Dec())
	advice := d.advise(&doc)
	return s.tell(asJSON, doc, "%s %s are in the vault, by transaction %s%s", netfile.FormatAmount(d.amount, d.asset.Decimals), d.asset.Symbol, hash, advice)
}

// advise notes the reserve in a document, and returns a further line that tells people of it.
func (d deposit) advise(doc *vaultDocument) string {
	if d.reserve.IsZero() {
		return ""
	}
	doc.Reserve = d.reserve.Dec()
	line := fmt.Sprintf("\nkeep %s outside for the fees of an exit", netfile.FormatAmount(d.reserve, d.asset.Decimals))
	if d.reserve.GtUint64(cent) {
		line += ": gas is so dear now that a cent would not do"
	}
	return line
}

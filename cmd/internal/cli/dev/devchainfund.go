package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/testnet"
)

func fundCommand() *cli.Command {
	return &cli.Command{
		Name:  "fund",
		Usage: "send tokens to accounts on a running development chain", ArgsUsage: "ACCOUNT=TOKENS…",
		Description: "Sends each account the given amount of every token, including the token that pays for gas. The tokens\n" +
			"come from the chain's first development account, whose key is public, so no special access is needed.\n" +
			"The command returns once the transfers are in a final block, because validators read balances from final\n" +
			"blocks.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "chain", Usage: "`URL` of the chain node", DefaultText: "chain.rpc of the home"},
			&cli.StringFlag{Name: "note", Usage: "send `TEXT` as the memo, like a customer who pays an invoice by an ordinary transfer"},
			cli.HomeFlag(), timeoutFlag(time.Minute), cli.OutputFlag(),
		},
		Action: cli.WithOutput(fundAccounts),
	}
}

// fundDocument is the JSON output of devchain fund.
type fundDocument struct {
	Schema   string               `json:"schema"`
	ChainID  string               `json:"chain_id"`
	Accounts []localchain.Funding `json:"accounts"`
}

func fundAccounts(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if !cmd.Args().Present() {
		return cli.Usagef("%s requires ACCOUNT=TOKENS, such as 0x7099…79C8=15", cmd.FullName())
	}
	doc := fundDocument{Schema: "allegro.devchain_fund/v1"}
	for _, text := range cmd.Args().Slice() {
		funding, err := localchain.ParseFunding(text)
		if err != nil {
			return cli.Usage(err)
		}
		if units := uint256.Int(funding.Units); units.IsZero() || !units.IsUint64() {
			return cli.Usagef("%q: must be more than 0 and at most %s tokens", text, netfile.FormatAmount(*uint256.NewInt(math.MaxUint64), tempo.Decimals))
		}
		doc.Accounts = append(doc.Accounts, funding)
	}
	url := cmd.String("chain")
	if url == "" {
		h, err := cli.OpenHome(cmd)
		if err != nil {
			return cli.WithHint(err, "use --chain URL to specify the chain node without a home directory")
		}
		url = h.Config().Chain.RPC
	}
	limited, cancel := context.WithTimeout(ctx, cmd.Duration("timeout"))
	defer cancel()
	chainID, err := localchain.Send(limited, url, doc.Accounts, cmd.String("note"))
	if err != nil {
		return fundError(cmp.Or(ctx.Err(), err))
	}
	doc.ChainID = strconv.FormatUint(chainID, 10)
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	for _, a := range doc.Accounts {
		fmt.Fprintf(cmd.Root().Writer, "%s received %s of each token\n", a.Account, netfile.FormatAmount(uint256.Int(a.Units), tempo.Decimals))
	}
	return nil
}

// fundError adds the exit code to an error from [localchain.Send].
func fundError(err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, testnet.ErrNotFinal):
		return cli.WithHint(cli.Fail(cli.ExitOutcomeUnknown, "%w", err), "the transfers may still succeed: check the balances before you retry")
	case errors.Is(err, tempo.ErrUnreachable):
		return cli.Fail(cli.ExitUnreachable, "%w", err)
	}
	return cli.Usage(err)
}

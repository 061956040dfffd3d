// Package vault implements allegro vault: deposits, withdrawals, exits and settlement without validators.
package vault

import (
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
)

// Command returns the command group vault. Except for withdraw, its commands send transactions from the home's account,
// so they need only a chain node, and no peer or validator.
func Command() *cli.Command {
	out := func() cli.Flag {
		return &cli.StringFlag{Name: "out", Usage: "write a request to `FILE` instead of sending it, so that another account can pay the gas with allegro vault sponsor"}
	}
	return &cli.Command{
		Name:  "vault",
		Usage: "deposit into a network's vault, withdraw or exit from it, and settle payments",
		Description: "A network with lane \"vault\" keeps its funds in a contract, so a payer cannot take back a certified payment.\n" +
			"Except for withdraw, these commands send chain transactions from the home's account, which pays the gas from its\n" +
			"balance outside the vault. With --out, another account can pay the gas: see sponsor. A command returns when\n" +
			"its effect is final.",
		Commands: []*cli.Command{
			{
				Name: "deposit", Usage: "deposit funds from the home's account into the vault", ArgsUsage: "AMOUNT|all",
				Description: "One cent stays outside the vault to pay the gas for an exit, even with all. If a cent is not enough at the current\n" +
					"gas price, more stays outside, and the command prints the amount.",
				Flags:  cli.HomeFlags(cli.AssetFlag(), out(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(depositVault),
			},
			{
				Name: "withdraw", Usage: "withdraw funds from the vault through the validators", ArgsUsage: "AMOUNT|all",
				Description: "The network's fee is charged in addition to AMOUNT. With all, the amount is the spendable balance less that fee.",
				Flags: cli.HomeFlags(
					cli.AssetFlag(), &cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "maximum `DURATION` to wait for a final block"},
				),
				Action: cli.WithHome(wallet.Withdraw),
			},
			{
				Name: "exit", Usage: "withdraw all funds from the vault without the validators",
				Description: "The first call requests the exit and prints when it can be completed. Until then, validators certify no payments\n" +
					"from the account. A second call at or after that time pays out the funds. Exit code 4 means that it is too early.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "account", Usage: "exit on behalf of the contract `ACCOUNT`, which receives the funds; anyone may do this"},
					cli.AssetFlag(), out(), cli.AccountPasswordFlag(),
				),
				Action: cli.WithOutput(exitVault),
			},
			{
				Name: "settle", Usage: "submit certified payments to the chain without the validators", ArgsUsage: "FILE…",
				Description: "FILE is a QC file from allegro qc get. The home's account pays the gas, even if it is not the payee. Payments that\n" +
					"these depend on are read from the other files and from the home, whose peer does not have to be running. Settled\n" +
					"payments are skipped. If no block includes a batch, the next one has a higher tip, and a large batch is halved.\n" +
					"A running wallet does all this automatically for the payments that it has accepted.\n\n" +
					"Exit codes: 0 the payments in all files are settled; 3 a file does not verify; 5 the vault refuses a payment.",
				Flags:  cli.HomeFlags(out(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(settleVault),
			},
			{
				Name: "sponsor", Usage: "pay the gas for another account's deposit, exit or settlement", ArgsUsage: "FILE",
				Description: "FILE is a request written by deposit, exit or settle with --out, or - for standard input. The command checks that\n" +
					"the request does nothing else, and sends it. The home's account pays only the gas.\n\n" +
					"Exit codes: 3 the file does not verify; 4 it has expired; 5 it was already used, or could cost more than --at-most.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "at-most", Value: "0.25", Usage: "maximum total `AMOUNT` of the fee token to spend"},
					cli.AccountPasswordFlag(),
				),
				Action: cli.WithOutput(sponsorVault),
			},
			{
				Name: "deploy", Usage: "deploy the vault that the network file names",
				Description: "The home's account pays for the deployment. No account has special rights in the contract afterwards. To create\n" +
					"a network with a vault, use allegro committee new --create NAME --lane vault.",
				Flags:  cli.HomeFlags(cli.AccountPasswordFlag()),
				Action: cli.WithOutput(deployVault),
			},
		},
	}
}

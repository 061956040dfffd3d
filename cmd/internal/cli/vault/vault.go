// Package vault implements allegro vault: deposits, withdrawals, exits and settlement without validators.
package vault

import (
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
)

// Command works on the vault that a network's money is in. But for withdraw, its commands are transactions of the
// home's account: they need its chain node, and no peer and no validator.
func Command() *cli.Command {
	out := func() cli.Flag {
		return &cli.StringFlag{Name: "out", Usage: "send nothing, and write `FILE` for somebody who pays the fee with allegro vault sponsor"}
	}
	return &cli.Command{
		Name:  "vault",
		Usage: "put money into a network's vault, take it out, and settle what one was paid",
		Description: "A network with lane \"vault\" has its money in a contract: no payer can take back what was certified. But for\n" +
			"withdraw, these commands are transactions of the home's own account, which pays their fees from what it has outside.\n" +
			"With --out somebody else can pay them: see sponsor.",
		Commands: []*cli.Command{
			{
				Name: "deposit", Usage: "put money of the home's account into the vault", ArgsUsage: "AMOUNT|all",
				Description: "A cent stays outside for the fees of an exit, also with all. While gas is so dear that a cent would not do,\n" +
					"more stays, and the command says how much.",
				Flags:  cli.HomeFlags(cli.AssetFlag(), out(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(depositVault),
			},
			{
				Name: "withdraw", Usage: "pay money of the home's account out of the vault, by the validators", ArgsUsage: "AMOUNT|all",
				Description: "The network's fee is charged in addition to AMOUNT. With all, the amount is the spendable balance less that fee.",
				Flags: cli.HomeFlags(
					cli.AssetFlag(), &cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "wait for a block no longer than this `DURATION`"},
				),
				Action: cli.WithHome(wallet.Withdraw),
			},
			{
				Name: "exit", Usage: "take all money of the home's account out, without the validators",
				Description: "The first call asks for it, and says when the money can leave. Until then nobody certifies a payment of the\n" +
					"account. The second call, from that time on, pays it out. Exit code 4: it is too early.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "account", Usage: "do it for the contract `ACCOUNT`, which gets the money: anybody may"},
					cli.AssetFlag(), out(), cli.AccountPasswordFlag(),
				),
				Action: cli.WithOutput(exitVault),
			},
			{
				Name: "settle", Usage: "put certified payments on the chain, without the validators", ArgsUsage: "FILE…",
				Description: "FILE is a QC file, as allegro qc get writes it; the home's account pays the fee, whoever is paid. What a payment\n" +
					"relies on is taken from the other files and from the home, whose peer need not run. What the chain has already is\n" +
					"passed over. If no block takes a batch, the next one is half as large and has a higher tip. A running wallet does\n" +
					"all this by itself for the payments that it has accepted. Exit code 0: the chain has the payments of all files,\n" +
					"3: a file does not verify, 5: the vault refuses one.",
				Flags:  cli.HomeFlags(out(), cli.AccountPasswordFlag()),
				Action: cli.WithOutput(settleVault),
			},
			{
				Name: "sponsor", Usage: "pay the fee of somebody else's deposit, exit or settlement", ArgsUsage: "FILE",
				Description: "FILE is what deposit, exit or settle has written with --out, or - for standard input. The command checks that it\n" +
					"does nothing else, and sends it. The home's account pays the fee and no more. Exit code 3: the file does not verify,\n" +
					"4: it has expired, 5: it was used, or can cost more than --at-most.",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "at-most", Value: "0.25", Usage: "pay no more than `AMOUNT` of the fee token in all"},
					cli.AccountPasswordFlag(),
				),
				Action: cli.WithOutput(sponsorVault),
			},
			{
				Name: "deploy", Usage: "make the vault that the home's network file names",
				Description: "The home's account makes it, and nobody has rights in it afterwards. allegro committee new --vault ACCOUNT writes\n" +
					"such a network file.",
				Flags:  cli.HomeFlags(cli.AccountPasswordFlag()),
				Action: cli.WithOutput(deployVault),
			},
		},
	}
}

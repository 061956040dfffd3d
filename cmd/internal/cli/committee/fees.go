package committee

import (
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/holiman/uint256"
)

// feeFlags set the fees of a committee.
func feeFlags(defaultText string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "fee", Usage: "require a fee of `AMOUNT` tokens, such as 0.007, of every payment", DefaultText: defaultText},
		&cli.StringFlag{Name: "surcharge", Usage: "require `AMOUNT` tokens more of a payment that creates an account on the chain", DefaultText: defaultText},
	}
}

// setFees applies the fee flags to a committee of a network.
func setFees(cmd *cli.Command, network *netfile.File, c *netfile.Committee) error {
	fees := c.Fees()
	if err := readTokens(cmd, "fee", network.Assets[0], &fees.Base); err != nil {
		return err
	}
	if err := readTokens(cmd, "surcharge", network.Assets[0], &fees.Surcharge); err != nil {
		return err
	}
	c.SetFees(network.Chain.Lane, fees)
	return nil
}

// readTokens stores the value of a flag, an amount of tokens, in units if the flag is set.
func readTokens(cmd *cli.Command, flag string, asset netfile.Asset, units *uint256.Int) (err error) {
	if !cmd.IsSet(flag) {
		return nil
	}
	if *units, err = netfile.ParseAmount(cmd.String(flag), asset.Decimals); err != nil {
		return cli.Usagef("--%s: %w", flag, err)
	}
	return nil
}

// feeText describes a fee and a surcharge, both in units.
func feeText(fee, surcharge string, decimals *uint8, symbol *string) string {
	return fmt.Sprintf("%s for each payment, and %s more for one that creates an account", cli.Amount(fee, decimals, symbol), cli.Amount(surcharge, decimals, symbol))
}

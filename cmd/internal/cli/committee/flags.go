package committee

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/holiman/uint256"
)

// memberFlags returns the flags that change a committee's members.
func memberFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "add", Usage: "add the validator described by `ID.json`; repeatable"},
		&cli.StringSliceFlag{Name: "remove", Usage: "remove the validator `NAME`; repeatable"},
		&cli.StringSliceFlag{Name: "replace", Usage: "give a validator's seat and weight to another: `NAME=ID.json`; repeatable"},
		&cli.StringSliceFlag{Name: "weight", Usage: "set a validator's weight: `NAME=W`; repeatable"},
	}
}

func approverFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "approver", Usage: "set the offline account that approves committees for a validator: `NAME=ADDRESS`, or NAME=sponsor; repeatable"}
}

// priceFlags returns the flags that change a committee's fees and gas terms. feeDefault describes the default of the fees.
func priceFlags(feeDefault string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "fee", Usage: "fee for each payment: an `AMOUNT` of tokens, such as 0.007", DefaultText: feeDefault},
		&cli.StringFlag{Name: "surcharge", Usage: "additional `AMOUNT` of tokens for a payment that creates an account on the chain", DefaultText: feeDefault},
		&cli.StringFlag{Name: "tip", Usage: "priority fee of payments, in `ATTODOLLARS` per gas; transactions that offer less are included later", DefaultText: "unchanged"},
		&cli.Uint64Flag{Name: "gas-limit", Usage: "maximum `GAS` that a payment may use", DefaultText: "unchanged"},
	}
}

// applyFlags edits a draft according to memberFlags, approverFlag and priceFlags.
func applyFlags(cmd *cli.Command, d *draft.Draft) error {
	replace := func(value string) error {
		name, file, ok := strings.Cut(value, "=")
		if !ok {
			return fmt.Errorf("%q is not NAME=ID.json", value)
		}
		return d.Replace(name, file)
	}
	setWeight := func(value string) error {
		name, number, _ := strings.Cut(value, "=")
		weight, err := strconv.ParseUint(number, 10, 64)
		if err != nil {
			return fmt.Errorf("%q is not NAME=W with a whole number W", value)
		}
		return d.SetWeight(name, weight)
	}
	setApprover := func(value string) error {
		var account netfile.Address
		name, text, _ := strings.Cut(value, "=")
		if err := account.UnmarshalText([]byte(text)); err != nil && text != "sponsor" {
			return fmt.Errorf("%q is not NAME=ADDRESS: %w", value, err)
		}
		return d.SetApprover(name, account)
	}
	for _, edit := range []struct {
		flag  string
		apply func(value string) error
	}{{"replace", replace}, {"remove", d.Remove}, {"add", d.Add}, {"weight", setWeight}, {"approver", setApprover}} {
		for _, value := range cmd.StringSlice(edit.flag) {
			if err := edit.apply(value); err != nil {
				return cli.Usagef("--%s: %w", edit.flag, err)
			}
		}
	}

	fees, asset := d.Fees(), d.Network.Assets[0]
	if err := cmp.Or(readTokens(cmd, "fee", asset, &fees.Base), readTokens(cmd, "surcharge", asset, &fees.Surcharge)); err != nil {
		return err
	}
	d.SetFees(d.Network.Chain.Lane, fees)
	if cmd.IsSet("tip") {
		if err := d.TipPerGas.UnmarshalText([]byte(cmd.String("tip"))); err != nil {
			return cli.Usagef("--tip: %w", err)
		}
	}
	if cmd.IsSet("gas-limit") {
		d.GasLimit = cmd.Uint64("gas-limit")
	}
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

// startFlag returns the value of --start, or the zero time if it is not given.
func startFlag(cmd *cli.Command, now time.Time) (time.Time, error) {
	if cmd.String("start") == "" {
		return time.Time{}, nil
	}
	start, err := ParseTime(cmd.String("start"), now)
	if err != nil {
		return start, cli.Usagef("--start: %w", err)
	}
	return start, nil
}

// ParseTime parses RFC 3339, Unix seconds, "now" or "now+DURATION".
func ParseTime(text string, now time.Time) (time.Time, error) {
	if rest, relative := strings.CutPrefix(text, "now"); relative {
		if rest == "" {
			return now, nil
		}
		after, err := home.ParseDuration(strings.TrimPrefix(rest, "+"))
		if err != nil || after < 0 || !strings.HasPrefix(rest, "+") {
			return time.Time{}, fmt.Errorf("%q is not a time: use now+DURATION, such as now+90m", text)
		}
		return now.Add(after), nil
	}
	if seconds, err := strconv.ParseUint(text, 10, 62); err == nil {
		return time.Unix(int64(seconds), 0), nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil || t.Unix() < 0 {
		return time.Time{}, fmt.Errorf("%q is not a time: use a date such as 2027-01-31T12:00:00Z, Unix seconds, or now+DURATION", text)
	}
	return t, nil
}

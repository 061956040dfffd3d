package home

import (
	"errors"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
)

// Validator holds the settings of the validator role.
type Validator struct {
	Sponsor      netfile.Address `toml:"sponsor" comment:"Account in keystore/ that pays the gas for this validator's settlement transactions. The zero address means none."`
	HourlyBudget string          `toml:"hourly_budget" comment:"Dollars that the sponsor may spend on gas in an hour, net of the fees that it earns, such as 20 or 2.50, or none for no limit. Empty means 20 on Tempo's public chains and none on others."`
}

// Budget returns validator.hourly_budget in units of the fee token: 0 if there is no limit, and fallback if the key is empty.
func (v Validator) Budget(fallback uint64) (uint64, error) {
	switch v.HourlyBudget {
	case "":
		return fallback, nil
	case "none":
		return 0, nil
	}
	units, err := netfile.ParseAmount(v.HourlyBudget, tempo.Decimals)
	if err == nil && (units.IsZero() || !units.IsUint64()) {
		err = errors.New("must be above 0 and below 2^64 units: use none for no limit")
	}
	if err != nil {
		return 0, keyErrorf("validator.hourly_budget", ": %w", err)
	}
	return units.Uint64(), nil
}

func (v Validator) check() error {
	_, err := v.Budget(0)
	return err
}

package home

import (
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/holiman/uint256"
)

// SelfSettle configures how a client settles accepted payments that the validators leave unsettled.
type SelfSettle struct {
	MaxFeePerHour string `toml:"max_fee_per_hour" comment:"Maximum chain fees in any hour, in the network's fee token, such as 5 or 0.50; 0 disables self-settlement. client.account pays them; on a vault network, from its balance outside the vault."`
}

// MaxFee returns MaxFeePerHour in units of the fee token.
func (s SelfSettle) MaxFee() (uint256.Int, error) {
	units, err := netfile.ParseAmount(s.MaxFeePerHour, tempo.Decimals)
	if err != nil {
		return units, keyErrorf("self_settle.max_fee_per_hour", ": %w", err)
	}
	return units, nil
}

func (s SelfSettle) check() error {
	_, err := s.MaxFee()
	return err
}

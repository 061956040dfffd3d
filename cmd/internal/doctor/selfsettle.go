package doctor

import (
	"fmt"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// FeeTokenState describes a wallet's means to settle an accepted payment without the validators.
type FeeTokenState struct {
	Account, Token common.Address
	InVault        bool
	Balance        uint256.Int // outside the vault, if there is one
	Fee            uint256.Int // needed for one payment
	Cap            uint256.Int // self_settle.max_fee_per_hour
	Err            error       // why the balance could not be read
}

// measureFeeToken reads the fee token balance of a wallet that accepts payments before their block. It returns nil for
// other peers, and if the configuration has a fault that another check reports.
func (e *examination) measureFeeToken(file *netfile.File, rules *fastpay.Rules) *FeeTokenState {
	cfg := e.home.Config()
	s := &FeeTokenState{
		Account: common.Address(cfg.Client.Account), Token: common.Address(file.Fees.FeeToken), InVault: file.Chain.Lane == netfile.VaultLane,
		Fee: client.SelfSettleFee(rules, rules.CommitteeAt(e.unixNow())),
	}
	if cfg.Node.Role != p2p.RoleClient || s.Account == (common.Address{}) || file.Chain.Lane == netfile.SubBlockLane {
		return nil
	}
	policy, err := e.home.Policy(file)
	if err != nil || !policy.AcceptsCertified(s.InVault) {
		return nil
	}
	if s.Cap, err = cfg.SelfSettle.MaxFee(); err != nil {
		return nil
	}
	s.Balance, _, s.Err = e.readBalance(s.Token, s.Account)
	return s
}

// FeeToken evaluates whether a wallet could settle an accepted payment without the validators.
func FeeToken(s *FeeTokenState, flag string) []Finding {
	const check, risk = "fee-token", "if the validators fail, accepted payments can expire"
	if s == nil {
		return nil
	}
	format := func(units uint256.Int) string { return netfile.FormatAmount(units, tempo.Decimals) }
	place, remedy := "", fmt.Sprintf("send some of token %s to %s", s.Token, s.Account)
	if s.InVault {
		place, remedy = " outside the vault", remedy+", or withdraw some from the vault: allegro vault withdraw 1"+flag
	}
	var f Finding
	switch {
	case s.Cap.Lt(&s.Fee):
		f = bad(Yellow, check, "raise the cap: allegro config set self_settle.max_fee_per_hour 5"+flag,
			"self_settle.max_fee_per_hour is %s, and settling a payment alone can cost %s: %s", format(s.Cap), format(s.Fee), risk)
	case s.Err != nil:
		f = bad(Yellow, check, "check the chain node", "the fee token balance of %s could not be read: %v", s.Account, s.Err)
	case s.Balance.Lt(&s.Fee):
		f = bad(Yellow, check, remedy, "account %s has %s of the fee token%s, and settling a payment alone can cost %s: %s", s.Account, format(s.Balance), place, format(s.Fee), risk)
	default:
		f = green(check, "account %s has %s of the fee token%s to settle payments alone, and spends at most %s an hour", s.Account, format(s.Balance), place, format(s.Cap))
	}
	return []Finding{f}
}

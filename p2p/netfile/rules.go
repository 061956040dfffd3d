package netfile

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Rules returns the network's protocol rules, including its committees. It fails if the file is not valid.
func (f *File) Rules() (*fastpay.Rules, error) {
	if err := f.Validate(); err != nil {
		return nil, err
	}
	return f.rules()
}

// rules builds the rules without validating the file first.
func (f *File) rules() (*fastpay.Rules, error) {
	cfg := fastpay.Config{
		MinSettle:   f.Limits.MinSettleSeconds,
		MaxLife:     f.Limits.MaxLifeSeconds,
		DefaultLife: f.Limits.DefaultLifeSeconds,
		LeastSettle: f.Chain.LeastSettleSeconds(),
	}
	for _, c := range f.Committees {
		committee, err := f.committee(c)
		if err != nil {
			return nil, fmt.Errorf("epoch %d: %w", c.Epoch, err)
		}
		cfg.Committees = append(cfg.Committees, committee)
		for _, m := range c.Members {
			cfg.Sponsors = append(cfg.Sponsors, common.Address(m.Sponsor))
		}
	}
	for _, a := range f.Assets {
		cfg.Assets = append(cfg.Assets, fastpay.Asset{Address: common.Address(a.Address), MinAmount: uint256.Int(a.MinAmount)})
	}
	for _, fee := range f.Fees.MaxFeePerGas {
		cfg.MaxFees = append(cfg.MaxFees, uint256.Int(fee))
	}
	r, err := fastpay.NewRules(cfg)
	if err != nil {
		return nil, err
	}
	return r, f.applySuccessions(r)
}

func (f *File) committee(c Committee) (*fastpay.Committee, error) {
	var members []fastpay.Member
	var sponsors []common.Address
	for _, m := range bySigner(c.Members) {
		members = append(members, fastpay.Member{Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey})
		sponsors = append(sponsors, common.Address(m.Sponsor))
	}
	built, err := f.Chain.Lane.kind().newCommittee(f.Chain, c, members)
	if err != nil {
		return nil, err
	}
	return built.WithFees(c.Fees(), sponsors)
}

var defaultGas = fastpay.Gas{Limit: fastpay.PaymentGas}

// Gas returns the gas settings of the committee's payments, with the defaults applied.
func (c Committee) Gas() fastpay.Gas {
	return fastpay.Gas{Limit: cmp.Or(c.GasLimit, defaultGas.Limit), Tip: uint256.Int(c.TipPerGas)}
}

// bySigner returns a copy of members in the order of their signer indexes, which is ascending by key.
func bySigner(members []Member) []Member {
	sorted := slices.Clone(members)
	slices.SortFunc(sorted, func(a, b Member) int { return bytes.Compare(a.Key[:], b.Key[:]) })
	return sorted
}

package netfile

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holiman/uint256"
)

const (
	// maxLife is the largest max_life_seconds: one day (section 8).
	maxLife = 86_400
	// walletSlack is the amount by which max_life_seconds must exceed min_settle_seconds. Wallets keep a margin of five
	// seconds from each, because clocks and blocks differ (section 5).
	walletSlack = 10
	// maxDecimals is the most decimals for which one token is below 2^128 units.
	maxDecimals = 38
	// maxName bounds a name or symbol in bytes, so that it fits in a table column.
	maxName = 64
)

// publicChains are chains with finality, whose latest blocks can still be replaced. A payment that depends on such a
// block could lose its money (section 9j).
var publicChains = map[uint64]string{
	4217:  "Tempo's main network",
	42431: "Tempo's public test network",
}

// Public reports whether the chain is one of Tempo's public networks.
func (c Chain) Public() bool { return publicChains[c.ID] != "" }

// Validate returns the first fault in the file, with its table, its key and a remedy. For a valid file, [File.Rules]
// and [File.Encode] succeed.
func (f *File) Validate() error {
	if err := f.check(); err != nil {
		return fmt.Errorf("network file: %w", err)
	}
	return nil
}

// check is Validate without the "network file" prefix in the error.
func (f *File) check() error {
	if f.Version != Version {
		return fmt.Errorf("version is %d: this program reads version %d", f.Version, Version)
	}
	if err := checkName("name", f.Name); err != nil {
		return err
	}
	if err := f.Chain.check(); err != nil {
		return err
	}
	if err := checkAssets(f.Assets); err != nil {
		return err
	}
	if err := f.Fees.check(); err != nil {
		return err
	}
	if err := f.Limits.check(f.Chain); err != nil {
		return err
	}
	if err := checkCommittees(f.Committees, f.Chain.Lane, f.Fees); err != nil {
		return err
	}
	_, err := f.rules()
	return err
}

func (c Chain) check() error {
	switch kind, known := laneKinds[c.Lane]; {
	case c.ID == 0:
		return fmt.Errorf("chain.id is missing or 0: set it to the chain's EIP-155 id")
	case c.BlockTimeSeconds == 0 || c.BlockTimeSeconds > maxLife:
		return fmt.Errorf("chain.block_time_seconds is %d: must be between 1 and %d", c.BlockTimeSeconds, maxLife)
	case c.Finality != Finalized && c.Finality != Latest:
		return fmt.Errorf("chain.finality is %q: must be %q or, for a development chain without finality, %q", c.Finality, Finalized, Latest)
	case c.Finality == Latest && publicChains[c.ID] != "":
		return fmt.Errorf("chain.finality is %q on %s, whose latest block can be replaced: use %q", Latest, publicChains[c.ID], Finalized)
	case !known:
		return fmt.Errorf("chain.lane is %q: must be %q, %q or, for Tempo before T4, %q", c.Lane, PaymentLane, VaultLane, SubBlockLane)
	default:
		return kind.check(c)
	}
}

// LeastSettleSeconds returns the lowest min_settle_seconds that the chain allows: three block times, plus the finality
// lag (one block time, or none without finality), plus three seconds (section 8).
func (c Chain) LeastSettleSeconds() uint64 {
	blocks := uint64(3)
	if c.Finality == Finalized {
		blocks++
	}
	return blocks*c.BlockTimeSeconds + 3
}

func checkAssets(assets []Asset) error {
	if len(assets) == 0 {
		return fmt.Errorf("no asset: list a token under [[asset]]")
	}
	symbols, addresses := make(map[string]bool), make(map[Address]bool)
	for _, a := range assets {
		if err := checkName("asset: symbol", a.Symbol); err != nil {
			return err
		}
		symbol := strings.ToLower(a.Symbol)
		switch {
		case symbols[symbol]:
			return fmt.Errorf("asset %s: two assets have this symbol: rename one", a.Symbol)
		case a.Address == (Address{}):
			return fmt.Errorf("asset %s: address is missing", a.Symbol)
		case addresses[a.Address]:
			return fmt.Errorf("asset %s: address %s is listed twice: remove one", a.Symbol, a.Address)
		case a.Decimals > maxDecimals:
			return fmt.Errorf("asset %s: decimals is %d: must be at most %d", a.Symbol, a.Decimals, maxDecimals)
		case a.MinAmount == Amount{}:
			return fmt.Errorf("asset %s: min_amount is missing or 0: must be at least \"1\"", a.Symbol)
		case !a.MinAmount.fits():
			return fmt.Errorf("asset %s: min_amount %s is not below 2^%d", a.Symbol, a.MinAmount, maxAmountBits)
		}
		symbols[symbol], addresses[a.Address] = true, true
	}
	return nil
}

func (f Fees) check() error {
	if len(f.MaxFeePerGas) == 0 {
		return fmt.Errorf("fees.max_fee_per_gas is empty: list the values that a payment may use, such as \"0\"")
	}
	seen := make(map[Amount]bool)
	for _, fee := range f.MaxFeePerGas {
		if !fee.fits() {
			return fmt.Errorf("fees.max_fee_per_gas: %s is not below 2^%d", fee, maxAmountBits)
		}
		if seen[fee] {
			return fmt.Errorf("fees.max_fee_per_gas: %s is listed twice: remove one", fee)
		}
		seen[fee] = true
	}
	if f.FeeToken == (Address{}) {
		return fmt.Errorf("fees.fee_token is missing: set it to the token that sponsors pay fees in")
	}
	return nil
}

func (l Limits) check(c Chain) error {
	least := c.LeastSettleSeconds()
	switch {
	case l.MinSettleSeconds < least:
		return fmt.Errorf("limits.min_settle_seconds is %d: blocks of %d s with finality %q need at least %d", l.MinSettleSeconds, c.BlockTimeSeconds, c.Finality, least)
	case l.DefaultLifeSeconds < l.MinSettleSeconds:
		return fmt.Errorf("limits.default_life_seconds is %d: must be at least min_settle_seconds, %d", l.DefaultLifeSeconds, l.MinSettleSeconds)
	case l.MaxLifeSeconds < l.DefaultLifeSeconds && l.DefaultLifeSeconds >= l.MinSettleSeconds+walletSlack:
		return fmt.Errorf("limits.max_life_seconds is %d: must be at least default_life_seconds, %d", l.MaxLifeSeconds, l.DefaultLifeSeconds)
	case l.MaxLifeSeconds > maxLife:
		return fmt.Errorf("limits.max_life_seconds is %d: must be at most %d (one day)", l.MaxLifeSeconds, maxLife)
	case l.MaxLifeSeconds < l.MinSettleSeconds+walletSlack:
		return fmt.Errorf("limits.max_life_seconds is %d: wallets keep a margin of 5 s from both it and min_settle_seconds, so it must be at least %d", l.MaxLifeSeconds, l.MinSettleSeconds+walletSlack)
	case l.SponsoredPerPayerPerHour == 0:
		return fmt.Errorf("limits.sponsored_per_payer_per_hour is missing or 0: must be at least 1, or no payment can settle")
	}
	return nil
}

// checkName checks a display name. It must be printable and have no spaces, so that it can appear in a table, a log
// line or a command.
func checkName(what, s string) error {
	unfit := func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) }
	switch {
	case s == "":
		return fmt.Errorf("%s is missing", what)
	case len(s) > maxName:
		return fmt.Errorf("%s %q has %d bytes: must be at most %d", what, s, len(s), maxName)
	case !utf8.ValidString(s) || strings.ContainsFunc(s, unfit):
		return fmt.Errorf("%s %q has a space or an invisible character: remove it", what, s)
	}
	return nil
}

// fits reports whether the amount has at most 16 bytes.
func (a Amount) fits() bool {
	n := uint256.Int(a)
	return n.BitLen() <= maxAmountBits
}

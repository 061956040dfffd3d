package netfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holiman/uint256"
)

// Gas terms of a new network. Prices are in attodollars per gas.
const (
	// defaultTip is the tip that most wallets offer. Under load, nodes include a transaction without a tip last and evict
	// it first.
	defaultTip = 1_000_000_000
	// defaultMaxFee covers the tip at Tempo's highest possible base fee.
	defaultMaxFee = 12_000_000_000 + defaultTip
	// defaultGasLimit covers the most expensive payment, about 1,080,000 gas: the first of its lane, and also the first of
	// its token that the payee's receive policy refuses.
	defaultGasLimit = 1_500_000
)

const (
	// DefaultMaxLife is the longest lifetime of a payment in a new network.
	DefaultMaxLife = 12 * time.Hour
	// MaxEpoch limits how far ahead an epoch may start and how long it may last.
	MaxEpoch = 400 * 24 * time.Hour

	minBlockTime = 100 * time.Millisecond // Tempo's is 550 ms
)

// Params describes a new network. MaxLife and MinSettle are rounded down to whole seconds, and zero selects their defaults.
type Params struct {
	Name      string
	ChainID   uint64
	Lane      Lane
	BlockTime time.Duration // must pass [CheckBlockTime]
	MaxLife   time.Duration // see [Limits.MaxLifeSeconds]
	MinSettle time.Duration // see [Limits.MinSettleSeconds]
}

// CheckBlockTime returns an error if a network file cannot describe a chain with this time between blocks. The file counts
// whole seconds, and records 1 for a faster chain.
func CheckBlockTime(t time.Duration) error {
	if t < minBlockTime || t > time.Second && t%time.Second != 0 {
		return fmt.Errorf("block time %s: use whole seconds, or a fraction of a second of at least %s", t, minBlockTime)
	}
	return nil
}

// New returns the file of a network that pays in pathUSD, the only token that every Tempo chain has. Its limits are safe
// for real money, unless the chain is a development chain (see [Chain.Development]).
//
// The file is not valid yet: append a committee from [File.NextCommittee], and for a [VaultLane] set the vault's address,
// which depends on that committee.
func New(p Params) *File {
	pathUSD := Address{0x20, 0xc0}
	seconds := max(uint64(p.BlockTime/time.Second), 1)
	f := &File{
		Version: Version,
		Name:    p.Name,
		Chain: Chain{
			ID: p.ChainID, BlockTimeSeconds: seconds, Finality: Finalized, Lane: p.Lane,
			FIFO: p.ChainID == 31337, // only the embedded chain and anvil are known to execute in submission order
		},
		Assets: []Asset{{Symbol: "pathUSD", Address: pathUSD, Decimals: 6, MinAmount: Amount(*uint256.NewInt(1))}},
		Fees:   Fees{MaxFeePerGas: []Amount{Amount(*uint256.NewInt(defaultMaxFee))}, FeeToken: pathUSD},
		Limits: Limits{MinSettleSeconds: 10 * seconds, DefaultLifeSeconds: 3_600, SponsoredPerPayerPerHour: 3_600},
	}
	if !f.Chain.Development() {
		f.SetSafeLimits()
	}
	f.SetMaxLife(cmp.Or(p.MaxLife, DefaultMaxLife))
	if l := &f.Limits; p.MinSettle != 0 {
		l.MinSettleSeconds = uint64(p.MinSettle / time.Second)
		l.DefaultLifeSeconds = max(l.DefaultLifeSeconds, l.MinSettleSeconds)
	}
	return f
}

// SetMaxLife sets the longest lifetime of a payment, in whole seconds, and adjusts the other time limits to fit within it.
func (f *File) SetMaxLife(life time.Duration) {
	l := &f.Limits
	l.MaxLifeSeconds = uint64(life / time.Second)
	l.MinSettleSeconds = max(min(l.MinSettleSeconds, l.MaxLifeSeconds/3), f.Chain.LeastSettleSeconds())
	l.DefaultLifeSeconds = max(min(l.DefaultLifeSeconds, l.MaxLifeSeconds*2/3), l.MinSettleSeconds)
}

// FirstCommittee returns epoch 1 of a new network, without times or members. It has the default gas terms, and
// [DefaultFees] unless the chain is a development chain.
func (c Chain) FirstCommittee() Committee {
	first := Committee{Epoch: 1}
	if c.Lane == PaymentLane {
		first.GasLimit, first.TipPerGas = defaultGasLimit, Amount(*uint256.NewInt(defaultTip))
	}
	if !c.Development() {
		first.SetFees(c.Lane, DefaultFees(c.Lane))
	}
	return first
}

// NextCommittee returns the committee of the epoch after the last one in Committees, with the same members, fees and gas
// terms, or [Chain.FirstCommittee] if there is none. The caller edits it and appends it to Committees. A zero start means
// the end of the last epoch, or now for the first epoch.
func (f *File) NextCommittee(start time.Time, length time.Duration, now time.Time) (Committee, error) {
	var last Committee
	next := f.Chain.FirstCommittee()
	next.Start = uint64(now.Unix())
	if n := len(f.Committees); n > 0 {
		last = f.Committees[n-1]
		next = last
		next.Epoch, next.Start, next.Members = last.Epoch+1, last.End, slices.Clone(last.Members)
	}
	if !start.IsZero() {
		next.Start = uint64(start.Unix())
	}
	next.End = next.Start + uint64(length/time.Second)

	latest, minSettle := uint64(now.Add(MaxEpoch).Unix()), time.Duration(f.Limits.MinSettleSeconds)*time.Second
	var err error
	switch {
	case len(f.Successions) > 0:
		err = errors.New("this network has changed its committee: let its running validators choose the next (allegro committee propose) or, if they have lost their quorum, see allegro committee recover")
	case last.End > latest:
		err = fmt.Errorf("epoch %d does not end until %s, and the next epoch cannot start earlier: replace the committee with "+
			"allegro committee propose, or create a new network; for a testnet, run allegro testnet reset", last.Epoch, epochTime(last.End))
	case next.Start > latest:
		err = fmt.Errorf("start %s is more than %s in the future, and no validator could vote until then", epochTime(next.Start), MaxEpoch)
	case next.Start < last.End:
		err = fmt.Errorf("start %s is before the end of epoch %d: choose %s or later", epochTime(next.Start), last.Epoch, epochTime(last.End))
	case length <= minSettle:
		err = fmt.Errorf("length %s is too short: it must exceed %s (limits.min_settle_seconds), because no payment outlives its epoch", length, minSettle)
	case length > MaxEpoch:
		err = fmt.Errorf("length %s is too long: it must be at most %s, because the file cannot change the validators before the epoch ends", length, MaxEpoch)
	case next.End <= uint64(now.Unix()):
		err = fmt.Errorf("an epoch from %s until %s has already ended: choose a later start, such as now", epochTime(next.Start), epochTime(next.End))
	}
	return next, err
}

// epochTime formats Unix seconds as RFC 3339, or as a number if the year has more than four digits.
func epochTime(seconds uint64) string {
	const year10000 = 253_402_300_800
	if seconds >= year10000 {
		return strconv.FormatUint(seconds, 10)
	}
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}

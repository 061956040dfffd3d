package fastpay

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Asset is a TIP-20 token that the network settles.
type Asset struct {
	Address   common.Address
	MinAmount uint256.Int // token units; a payment below is refused
}

// Config is the part of the network file that decides what is valid and when a
// validator signs. Times are in seconds.
type Config struct {
	Committees []*Committee // by epoch, ascending; none starts before its predecessor ends
	Assets     []Asset
	MaxFees    []uint256.Int    // the max_fee values a payment may name
	Sponsors   []common.Address // accounts of the members' sponsors, which may not pay

	// MinSettle is the least time a payment must have to go when it is signed:
	// at least three block times, the finality lag and three seconds.
	MinSettle uint64
	// LeastSettle is the least that MinSettle could be on this chain. Payments that end with the office of their
	// committee need no more. 0: it is MinSettle.
	LeastSettle uint64
	// MaxLife is the most time a payment may have to go when it is signed. A
	// slot stays taken that long if its payment never certifies.
	MaxLife uint64
	// DefaultLife is what a wallet gives a payment.
	DefaultLife uint64
}

// Rules are the rules that all peers of one network share. They verify what
// comes off the wire. Nothing of them changes but that committees follow each other; safe for concurrent use.
type Rules struct {
	cfg    Config
	assets map[common.Address]Asset
	keys   map[uint256.Int]common.Address // assets by the nonce key of their payment lanes

	epochsMu sync.Mutex // held by who replaces offices
	epochs   atomic.Pointer[epochs]
}

// NewRules checks and builds the rules.
func NewRules(cfg Config) (*Rules, error) {
	if cfg.LeastSettle == 0 {
		cfg.LeastSettle = cfg.MinSettle
	}
	r := &Rules{cfg: cfg, assets: make(map[common.Address]Asset), keys: make(map[uint256.Int]common.Address)}
	now := &epochs{
		committees: cfg.Committees, byID: make(map[common.Hash]*Committee),
		sponsors: make(map[common.Address]bool), replacedAt: make(map[common.Hash]uint64),
	}
	if len(cfg.Committees) == 0 {
		return nil, fmt.Errorf("rules: no committee")
	}
	for i, c := range cfg.Committees {
		if c.ChainID() != cfg.Committees[0].ChainID() {
			return nil, fmt.Errorf("rules: committee of epoch %d is for chain %d, but the first committee is for chain %d", c.Epoch(), c.ChainID(), cfg.Committees[0].ChainID())
		}
		if i > 0 && (c.Epoch() <= cfg.Committees[i-1].Epoch() || c.Start() < cfg.Committees[i-1].End()) {
			return nil, fmt.Errorf("rules: committee of epoch %d must come after epoch %d and must not start before that epoch ends", c.Epoch(), cfg.Committees[i-1].Epoch())
		}
		now.byID[c.ID()] = c
	}
	if len(cfg.Assets) == 0 {
		return nil, fmt.Errorf("rules: no asset")
	}
	for _, a := range cfg.Assets {
		if a.Address == (common.Address{}) || a.MinAmount.IsZero() {
			return nil, fmt.Errorf("rules: asset %s needs an address and a min_amount of at least 1", a.Address)
		}
		if _, double := r.assets[a.Address]; double {
			return nil, fmt.Errorf("rules: asset %s is listed twice", a.Address)
		}
		r.assets[a.Address] = a
	}
	if len(cfg.MaxFees) == 0 {
		return nil, fmt.Errorf("rules: no max_fee")
	}
	if cfg.MinSettle == 0 || cfg.DefaultLife < cfg.MinSettle || cfg.MaxLife < cfg.DefaultLife {
		return nil, fmt.Errorf("rules: requires 1 <= min_settle <= default_life <= max_life, got %d, %d, %d", cfg.MinSettle, cfg.DefaultLife, cfg.MaxLife)
	}
	for _, s := range cfg.Sponsors {
		now.sponsors[s] = true
	}
	for _, c := range cfg.Committees {
		if c.LaneKind() != SubBlockLane {
			for _, a := range cfg.Assets {
				r.keys[Lane{c.ChainID(), a.Address, common.Address{}}.NonceKey(c)] = a.Address
			}
		}
	}
	r.epochs.Store(now)
	return r, nil
}

// ChainID is the chain of the network.
func (r *Rules) ChainID() uint64 { return r.cfg.Committees[0].ChainID() }

// LaneKind returns the lane kind of the first committee. If it is [VaultLane], it is the kind of every committee.
func (r *Rules) LaneKind() LaneKind { return r.cfg.Committees[0].LaneKind() }

// Assets returns the listed assets. Do not modify.
func (r *Rules) Assets() []Asset { return r.cfg.Assets }

// MaxFee is the max_fee, in attodollars per gas, that a wallet names.
func (r *Rules) MaxFee() uint256.Int { return r.cfg.MaxFees[0] }

// MaxFeeFor returns the max_fee that a wallet sets in a payment for committee c: [Rules.MaxFee], or 0 in a vault, where
// the account that settles the payment chooses the gas price.
func (r *Rules) MaxFeeFor(c *Committee) uint256.Int {
	if !c.traits.signsMaxFee {
		return uint256.Int{}
	}
	return r.MaxFee()
}

// MinSettle, MaxLife and DefaultLife are in seconds; see [Config].
func (r *Rules) MinSettle() uint64 { return r.cfg.MinSettle }

// MaxLife is the most time, in seconds, that a payment may have to go.
func (r *Rules) MaxLife() uint64 { return r.cfg.MaxLife }

// DefaultLife is the life, in seconds, that a wallet gives a payment.
func (r *Rules) DefaultLife() uint64 { return r.cfg.DefaultLife }

// committee returns the committee that an object off the wire names.
func (r *Rules) committee(id common.Hash) (*Committee, error) {
	c, ok := r.Committee(id)
	if !ok {
		// It may have followed, and this party hears of it in a moment.
		return nil, temporary{refuse(WrongCommittee, "committee %s is not in this network file: update it", short(id))}
	}
	return c, nil
}

// LaneOf returns the lane of an asset of this network whose transactions use
// the sender's nonce key.
func (r *Rules) LaneOf(sender common.Address, nonceKey uint256.Int) (Lane, bool) {
	if asset, ok := r.keys[nonceKey]; ok {
		return Lane{r.ChainID(), asset, sender}, true
	}
	for _, c := range r.Committees() {
		if c.LaneKind() != SubBlockLane {
			continue
		}
		for _, a := range r.cfg.Assets {
			l := Lane{r.ChainID(), a.Address, sender}
			if key := l.NonceKey(c); key.Eq(&nonceKey) {
				return l, true
			}
		}
	}
	return Lane{}, false
}

// NonceKeys returns the keys of all lanes, which do not depend on their owners: one for each asset, and
// for sub-block lanes one for each member too. There are more once a successor has taken office.
func (r *Rules) NonceKeys() []uint256.Int {
	var keys []uint256.Int
	add := func(key uint256.Int) {
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	for _, a := range r.cfg.Assets {
		lane := Lane{ChainID: r.ChainID(), Asset: a.Address}
		for _, c := range r.Committees() {
			if c.LaneKind() != SubBlockLane {
				add(lane.NonceKey(c))
				continue
			}
			for i := range c.Len() {
				add(lane.subBlockKey(c.Member(i)))
			}
		}
	}
	return keys
}

// checkPolicy applies the rules of the network file, which another network may
// set otherwise: a relay that has an older file is not to blame.
func (r *Rules) checkPolicy(e *Envelope) error {
	a, ok := r.assets[e.Asset]
	if !ok {
		return refuse(NotPaymentTx, "asset %s is not listed in the network file", e.Asset)
	}
	if e.Amount.Lt(&a.MinAmount) {
		return refuse(NotPaymentTx, "amount %s is below the network's minimum of %s", e.Amount.Dec(), a.MinAmount.Dec())
	}
	if r.epochs.Load().sponsors[e.Sender] {
		return refuse(NotPaymentTx, "sender %s is a sponsor's account, which cannot pay through the network", e.Sender)
	}
	if c, ok := r.Committee(e.CommitteeID); ok && !c.traits.signsMaxFee {
		return nil // who settles names the fee
	}
	for i := range r.cfg.MaxFees {
		if e.MaxFee.Eq(&r.cfg.MaxFees[i]) {
			return nil
		}
	}
	return refuse(NotPaymentTx, "max_fee %s is not allowed by the network file", e.MaxFee.Dec())
}

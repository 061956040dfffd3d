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
	MinAmount uint256.Int // the smallest payment, in token units
}

// Config is the part of the network file that determines which payments are valid and when a validator votes. Times are
// in seconds.
type Config struct {
	Committees []*Committee // in ascending order of epoch, without overlaps
	Assets     []Asset
	MaxFees    []uint256.Int    // the max_fee values that a payment may use
	Sponsors   []common.Address // the validators' sponsor accounts, which may not pay

	// MinSettle is the minimum remaining lifetime of a payment at the time of voting. It is at least three block times
	// plus the finality lag plus three seconds.
	MinSettle uint64
	// LeastSettle is the lowest MinSettle that this chain would allow. It applies to payments that expire when a
	// successor becomes active. 0 selects MinSettle.
	LeastSettle uint64
	// MaxLife is the maximum remaining lifetime of a payment at the time of voting. A payment that is never certified
	// blocks its slot for that long.
	MaxLife uint64
	// DefaultLife is the lifetime that a wallet gives a payment.
	DefaultLife uint64
}

// Rules holds the rules that all peers of a network share, and verifies untrusted messages against them. Only the list
// of committees changes. Safe for concurrent use.
type Rules struct {
	cfg    Config
	assets map[common.Address]Asset
	keys   map[uint256.Int]common.Address // assets by the nonce key of their payment lanes

	epochsMu sync.Mutex // serializes writers of epochs
	epochs   atomic.Pointer[epochs]
}

// NewRules validates cfg and builds the rules.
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

// ChainID returns the id of the network's chain.
func (r *Rules) ChainID() uint64 { return r.cfg.Committees[0].ChainID() }

// LaneKind returns the lane kind of the first committee. If it is [VaultLane], it is the kind of every committee.
func (r *Rules) LaneKind() LaneKind { return r.cfg.Committees[0].LaneKind() }

// Assets returns the listed assets. Do not modify.
func (r *Rules) Assets() []Asset { return r.cfg.Assets }

// MaxFee returns the max_fee that a wallet uses in ordinary accounts, in attodollars per gas.
func (r *Rules) MaxFee() uint256.Int { return r.cfg.MaxFees[0] }

// MaxFeeFor returns the max_fee that a wallet sets in a payment for committee c: [Rules.MaxFee], or 0 in a vault, where
// the account that settles the payment chooses the gas price.
func (r *Rules) MaxFeeFor(c *Committee) uint256.Int {
	if !c.traits.signsMaxFee {
		return uint256.Int{}
	}
	return r.MaxFee()
}

// MinSettle returns [Config.MinSettle].
func (r *Rules) MinSettle() uint64 { return r.cfg.MinSettle }

// MaxLife returns [Config.MaxLife].
func (r *Rules) MaxLife() uint64 { return r.cfg.MaxLife }

// DefaultLife returns [Config.DefaultLife].
func (r *Rules) DefaultLife() uint64 { return r.cfg.DefaultLife }

// committee returns the committee that an untrusted message names.
func (r *Rules) committee(id common.Hash) (*Committee, error) {
	c, ok := r.Committee(id)
	if !ok {
		// It may be a new committee that this peer is about to learn of.
		return nil, temporary{refuse(WrongCommittee, "committee %s is not in this network file: update it", short(id))}
	}
	return c, nil
}

// LaneOf returns the sender's lane that uses the given nonce key, if the key belongs to one of this network's assets.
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

// NonceKeys returns the nonce keys of all lanes. They do not depend on the owner: there is one for each asset or, with
// sub-block lanes, one for each asset and validator. The list can grow when a successor becomes active.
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

// checkPolicy applies the rules that depend on the network file. A violation does not penalize the relay, which may
// have an older file.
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
		return nil // Envelope.check has required 0
	}
	for i := range r.cfg.MaxFees {
		if e.MaxFee.Eq(&r.cfg.MaxFees[i]) {
			return nil
		}
	}
	return refuse(NotPaymentTx, "max_fee %s is not allowed by the network file", e.MaxFee.Dec())
}

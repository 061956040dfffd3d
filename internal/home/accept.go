package home

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/pelletier/go-toml/v2"
)

// Accept is one rule of a client's acceptance policy: an [acceptance.Rule] with amounts in tokens. An empty limit means
// no limit.
type Accept struct {
	Asset     string   `toml:"asset,omitempty"`      // symbol or address; default is the network's first asset
	UpTo      string   `toml:"up_to,omitempty"`      // largest amount in tokens, such as 50 or 0.50
	At        string   `toml:"at"`                   // certified, included or finalized
	PerPayer  string   `toml:"per_payer,omitempty"`  // most tokens accepted from one payer and not yet in a block
	Total     string   `toml:"total,omitempty"`      // the same limit for all payers together
	MaxDepth  *uint8   `toml:"max_depth,omitempty"`  // longest chain of earlier payments that must settle first
	MinMargin Duration `toml:"min_margin,omitempty"` // shortest time until the payment may expire, such as 30s
}

// maxAccept limits the number of rules, because every payment is compared with all of them.
const maxAccept = 64

// stages maps the values of the key "at" to stages.
var stages = map[string]fastpay.Stage{
	"certified": fastpay.StageCertified, "included": fastpay.StageIncluded, "finalized": fastpay.StageFinalized,
}

// checkAccept validates the rules as far as possible without the network file.
func (c *Config) checkAccept() error {
	if len(c.Accept) > maxAccept {
		return keyErrorf("accept", " has %d rules: the limit is %d", len(c.Accept), maxAccept)
	}
	if len(c.Accept) > 0 && !c.uses("accept") {
		return keyErrorf("accept", " has no effect here: this peer's role is %s", c.Node.Role)
	}
	for i, a := range c.Accept {
		if _, known := stages[a.At]; !known {
			return keyErrorf("accept", ": rule %d: at is %q: must be certified, included or finalized", i+1, a.At)
		}
	}
	return nil
}

// Policy returns the [[accept]] rules with amounts in units of the network's assets. An error names the invalid rule.
func (h *Home) Policy(f *netfile.File) (acceptance.Policy, error) {
	var policy acceptance.Policy
	for i, a := range h.config.Accept {
		r, err := a.rule(f)
		if err != nil {
			return nil, fmt.Errorf("%s: accept rule %d: %w", h.ConfigPath(), i+1, err)
		}
		policy = append(policy, r)
	}
	if err := policy.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", h.ConfigPath(), err)
	}
	return policy, nil
}

// rule converts the rule's amounts to token units.
func (a *Accept) rule(f *netfile.File) (acceptance.Rule, error) {
	asset, err := f.AssetNamed(a.Asset)
	if err != nil {
		return acceptance.Rule{}, err
	}
	r := acceptance.Rule{Asset: common.Address(asset.Address), At: stages[a.At], MinMargin: time.Duration(a.MinMargin)}
	if a.MaxDepth != nil {
		depth := int(*a.MaxDepth)
		r.MaxDepth = &depth
	}
	for _, amount := range []struct {
		key, text string
		into      **uint256.Int
	}{{"up_to", a.UpTo, &r.UpTo}, {"per_payer", a.PerPayer, &r.PerPayer}, {"total", a.Total, &r.Total}} {
		if amount.text == "" {
			continue
		}
		units, err := netfile.ParseAmount(amount.text, asset.Decimals)
		if err != nil {
			return r, fmt.Errorf("%s: %w", amount.key, err)
		}
		*amount.into = &units
	}
	return r, nil
}

// acceptExample documents the rules in a new config file.
const acceptExample = `# Keys:
#   asset       symbol or address (default: the network's first asset)
#   up_to       largest amount that the rule covers, in tokens (default: any)
#   at          stage at which to accept: certified, included or finalized
# Limits for at = "certified":
#   per_payer   most tokens accepted from one payer and not yet in a block
#   total       the same for all payers together
#   max_depth   longest chain of earlier payments that must settle before this one
#   min_margin  shortest time until the payment may expire (at least 10s)
#
# [[accept]]
# up_to = "50"
# at = "certified"
# per_payer = "100"
# total = "1000"
# max_depth = 4
# min_margin = "30s"
`

// text formats the rule on one line.
func (a *Accept) text() string {
	var parts []string
	add := func(key, value string) {
		if value != "" {
			parts = append(parts, key+"="+value)
		}
	}
	add("asset", a.Asset)
	add("up_to", a.UpTo)
	add("at", a.At)
	add("per_payer", a.PerPayer)
	add("total", a.Total)
	if a.MaxDepth != nil {
		add("max_depth", fmt.Sprint(*a.MaxDepth))
	}
	if a.MinMargin != 0 {
		add("min_margin", a.MinMargin.String())
	}
	return strings.Join(parts, " ")
}

func encodeAccept(file *bytes.Buffer, comment string, rules []Accept) error {
	fmt.Fprintf(file, "\n# %s\n%s", comment, acceptExample)
	for _, a := range rules {
		data, err := toml.Marshal(a)
		if err != nil {
			return err
		}
		fmt.Fprintf(file, "\n[[accept]]\n%s", data)
	}
	return nil
}

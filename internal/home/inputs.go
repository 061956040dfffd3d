package home

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Inputs are what a home has for its peer beside the config, read and checked. Nothing is
// opened for them, so that who only checks a home finds what would stop its peer.
type Inputs struct {
	Identity   p2p.Identity
	VoteKey    ed25519.PrivateKey // a validator's
	Account    *common.Address    // a client's, or a validator's sponsor
	AccountKey *ecdsa.PrivateKey
	OtherKeys  []*ecdsa.PrivateKey // of a client's further accounts
	Deliverer  orders.Deliverer    // a client's; nil if nobody is told
	PaidInFull bool                // the Deliverer is told that kind of message too

	File   *netfile.File
	Rules  *fastpay.Rules
	Policy acceptance.Policy // a client's
	// DailyLimit bounds what a client's HTTP API pays, in units by token.
	DailyLimit map[common.Address]uint256.Int
	// MaxFee is the highest fee that a client signs, in units.
	MaxFee *uint256.Int
	// SelfSettleFee caps the chain fees that a client pays in any hour, in units of the fee token.
	SelfSettleFee uint256.Int
}

// Inputs reads what is the peer's own. The network file is read by [Inputs.ReadNetwork], and the account
// opened by [Inputs.OpenAccount].
func (h *Home) Inputs(now func() time.Time) (in Inputs, err error) {
	if err := h.Validate(); err != nil {
		return in, err
	}
	if _, err := h.SocketPath(); err != nil {
		return in, err
	}
	if in.Identity, err = h.Identity(); err != nil {
		return in, err
	}
	cfg := h.Config()
	if key, account := cfg.AccountSetting(); account != nil {
		if *account == (netfile.Address{}) {
			return in, fmt.Errorf("%s is not set in config.toml: create an account with allegro account new --use", key)
		}
		in.Account = new(common.Address(*account))
	}
	switch cfg.Node.Role {
	case p2p.RoleValidator:
		in.VoteKey, err = h.VoteKey()
	case p2p.RoleClient:
		in.PaidInFull = cfg.Delivery.PaidInFull
		if in.SelfSettleFee, err = cfg.SelfSettle.MaxFee(); err != nil {
			return in, err
		}
		in.Deliverer, err = deliverer(h, now)
	}
	return in, err
}

// ReadNetwork reads the network file, and what depends on it. The error wraps [fs.ErrNotExist]
// if there is none.
func (in *Inputs) ReadNetwork(h *Home) (err error) {
	file, err := h.Network()
	if err != nil {
		return err
	}
	if in.Rules, err = file.Rules(); err != nil {
		return err
	}
	in.File = file
	switch h.Config().Node.Role {
	case p2p.RoleValidator:
		return in.checkSponsor(h)
	case p2p.RoleClient:
		if in.Policy, err = h.Policy(file); err == nil {
			in.DailyLimit, err = h.dailyLimit(file)
		}
		if err == nil {
			// A committee sets its fees in units, whatever the asset. The limit uses the decimals of the first asset.
			in.MaxFee = new(uint256.Int)
			*in.MaxFee, err = h.parseAmount("client.max_fee", h.config.Client.MaxFee, file.Assets[0])
		}
	}
	return err
}

// parseAmount converts the value of a config key from tokens to units of an asset.
func (h *Home) parseAmount(key, text string, asset netfile.Asset) (uint256.Int, error) {
	units, err := netfile.ParseAmount(text, asset.Decimals)
	if err != nil {
		return units, fmt.Errorf("%s: %s in %s: %w", h.ConfigPath(), key, asset.Symbol, err)
	}
	return units, nil
}

// checkSponsor refuses a sponsor that the network file does not list: peers would
// take a payment of its account for an ordinary one, and its balance with it.
func (in *Inputs) checkSponsor(h *Home) error {
	key, sponsor := netfile.Key(in.VoteKey.Public().(ed25519.PublicKey)), netfile.Address(*in.Account)
	for _, c := range in.File.AllCommittees() {
		for _, m := range c.Members {
			if m.Key == key && m.Sponsor != sponsor {
				return fmt.Errorf("%s lists sponsor %s for this validator, but config.toml has %s: they must match",
					h.NetworkPath(), m.Sponsor, sponsor)
			}
		}
	}
	return nil
}

// OpenAccount opens the account, if the role has one, and all others if the config wants that.
func (in *Inputs) OpenAccount(h *Home, password func(common.Address) (string, error)) error {
	if in.Account == nil {
		return nil
	}
	text, err := password(*in.Account)
	if err != nil {
		return err
	}
	if in.AccountKey, err = h.AccountKey(*in.Account, text); err == nil && h.config.UsesAllAccounts() {
		in.OtherKeys, err = h.otherKeys(*in.Account, text)
	}
	return err
}

// deliverer tells a client's orders as the config has it; nil if nobody is told.
func deliverer(h *Home, now func() time.Time) (orders.Deliverer, error) {
	cfg := h.Config().Delivery
	switch {
	case cfg.Webhook != "":
		secret, err := webhook.LoadSecret(h.SecretPath())
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("delivery.secret_file: %w: run allegro config set delivery.webhook URL to create and show a secret", err)
		}
		if err != nil {
			return nil, fmt.Errorf("delivery.secret_file: %w", err)
		}
		hook, err := webhook.New(webhook.Config{URL: cfg.Webhook, Secret: secret, Now: now})
		if err != nil {
			return nil, fmt.Errorf("delivery.webhook: %w", err)
		}
		return hook, nil
	case len(cfg.Command) > 0:
		command, err := webhook.NewCommand(cfg.Command)
		if err != nil {
			return nil, fmt.Errorf("delivery.command: %w", err)
		}
		return command, nil
	}
	return nil, nil
}

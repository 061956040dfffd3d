package home

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// Inputs holds everything that a peer needs from its home besides the config, read and validated. Reading them opens no
// database or connection, so a command can find startup errors without starting the peer.
type Inputs struct {
	Identity   p2p.Identity
	VoteKey    *VoteKey        // validators only
	Account    *common.Address // a client's account or a validator's sponsor
	AccountKey *ecdsa.PrivateKey
	OtherKeys  []*ecdsa.PrivateKey // a client's other accounts
	Keyring    *Keyring            // opens accounts that are added later; nil if the role has no account
	Deliverer  orders.Deliverer    // clients only; nil if notifications are off
	PaidInFull bool                // also deliver paid_in_full notifications
	// DeliveryConcurrency is the number of notifications that are delivered at once.
	DeliveryConcurrency int

	File   *netfile.File
	Rules  *fastpay.Rules
	Policy acceptance.Policy // clients only
	// DailyLimit limits payments through a client's HTTP API, in units per token.
	DailyLimit map[common.Address]uint256.Int
	// MaxFee is the highest fee that a client signs, in units.
	MaxFee *uint256.Int
	// SelfSettleFee caps the chain fees that a client pays in any hour, in units of the fee token.
	SelfSettleFee uint256.Int
}

// Inputs validates the config and reads the peer's keys and secrets. Call [Inputs.ReadNetwork] and [Inputs.OpenAccount]
// to complete the result.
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
		in.PaidInFull, in.DeliveryConcurrency = cfg.Delivery.PaidInFull, cfg.Delivery.Concurrency
		if in.SelfSettleFee, err = cfg.SelfSettle.MaxFee(); err != nil {
			return in, err
		}
		in.Deliverer, err = deliverer(h, now)
	}
	return in, err
}

// ReadNetwork reads the network file and the settings that depend on it. The error wraps [fs.ErrNotExist] if the file
// is missing.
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

// checkSponsor rejects a sponsor other than the one in the network file. Peers would treat an unlisted sponsor as an
// ordinary payer and count on its balance, which gas costs reduce.
func (in *Inputs) checkSponsor(h *Home) error {
	key, sponsor := in.VoteKey.Public, netfile.Address(*in.Account)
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

// OpenAccount decrypts the role's account, if it has one, and all other accounts if client.all_accounts is set. With
// convert it also gives those a shared salt; see [Keyring].
func (in *Inputs) OpenAccount(ctx context.Context, h *Home, password func(common.Address) (string, error), convert bool) error {
	if in.Account == nil {
		return nil
	}
	text, err := password(*in.Account)
	if err != nil {
		return err
	}
	in.Keyring = h.Keyring(text)
	if in.AccountKey, err = in.Keyring.Key(*in.Account); err != nil || !h.config.UsesAllAccounts() {
		return err
	}
	all, err := in.Keyring.all(ctx, convert)
	in.OtherKeys = slices.DeleteFunc(all, func(key *ecdsa.PrivateKey) bool { return crypto.PubkeyToAddress(key.PublicKey) == *in.Account })
	return err
}

// deliverer returns the configured webhook or command for notifications, or nil if there is none.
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

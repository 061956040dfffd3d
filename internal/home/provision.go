package home

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Provision completes a new home: it saves the network file, if not nil, and creates an account if the role needs one. If
// password is empty, it generates one and stores it in the home.
func (h *Home) Provision(network *netfile.File, password string, cost KDF) error {
	if network != nil {
		if err := h.SaveNetwork(network); err != nil {
			return err
		}
	}
	_, account := h.config.AccountSetting()
	if account == nil {
		return nil
	}
	if password == "" {
		var err error
		if password, err = randomPassword(); err != nil {
			return err
		}
		cost = RandomKDF
		if err := h.SavePassword(password); err != nil {
			return err
		}
	}
	address, err := h.NewAccount(password, cost)
	if err != nil {
		return err
	}
	*account = netfile.Address(address)
	return h.SaveConfig()
}

func randomPassword() (string, error) {
	raw := make([]byte, 16)
	if _, err := rand.Read(raw); err != nil {
		return "", fmt.Errorf("making a password: %w", err)
	}
	return hex.EncodeToString(raw), nil
}

// UsesAllAccounts reports whether the peer uses all accounts of its home.
func (c *Config) UsesAllAccounts() bool {
	return c.Node.Role == p2p.RoleClient && c.Client.AllAccounts
}

// AccountSetting returns the key and the config field for the role's account. account is nil if the role has none.
func (c *Config) AccountSetting() (key string, account *netfile.Address) {
	switch c.Node.Role {
	case p2p.RoleValidator:
		return "validator.sponsor", &c.Validator.Sponsor
	case p2p.RoleClient:
		return "client.account", &c.Client.Account
	default:
		return "", nil
	}
}

package home

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// API configures a client's HTTP API.
type API struct {
	Listen     string   `toml:"listen" comment:"HOST:PORT to listen on. Empty disables the API; port 0 picks a free port. The API uses plain HTTP, so remote access requires a TLS proxy or a tunnel."`
	Hosts      []string `toml:"hosts" comment:"Host names that requests may use, in addition to localhost and IP addresses."`
	DailyLimit string   `toml:"daily_limit" comment:"Maximum amount of each asset that the API pays and refunds in any 24 hours, such as 100 or 12.50."`
}

// limitDecimals replaces an asset's decimals when amounts are validated without the network file.
const limitDecimals = 18

func (a API) check() error {
	if _, err := netfile.ParseAmount(a.DailyLimit, limitDecimals); err != nil {
		return keyErrorf("api.daily_limit", ": %w", err)
	}
	return cmp.Or(checkListen("api.listen", a.Listen), checkHosts("api.hosts", a.Hosts))
}

// dailyLimit returns api.daily_limit in units of each asset.
func (h *Home) dailyLimit(f *netfile.File) (map[common.Address]uint256.Int, error) {
	limit := make(map[common.Address]uint256.Int)
	for _, a := range f.Assets {
		units, err := h.parseAmount("api.daily_limit", h.config.API.DailyLimit, a)
		if err != nil {
			return nil, err
		}
		limit[common.Address(a.Address)] = units
	}
	return limit, nil
}

// ServesAPI reports whether the peer is a client with an HTTP API.
func (c *Config) ServesAPI() bool { return c.uses("api") && c.API.Listen != "" }

// Tokens are the bearer tokens of a client's HTTP API.
type Tokens struct {
	Invoice string // may create and read invoices
	Pay     string // may use every route
}

// TokenPaths returns the paths of the token files.
func (h *Home) TokenPaths() (invoice, pay string) {
	return filepath.Join(h.dir, keysName, "invoice-token"), filepath.Join(h.dir, keysName, "pay-token")
}

// MakeTokens generates any missing token.
func (h *Home) MakeTokens() error {
	invoice, pay := h.TokenPaths()
	for path, prefix := range map[string]string{invoice: "allegro_invoice_", pay: "allegro_pay_"} {
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := writeNew(path, []byte(prefix+rand.Text()+"\n"), h.dir); err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("writing %s: %w", path, err)
		}
	}
	return nil
}

// Tokens reads the tokens.
func (h *Home) Tokens() (t Tokens, err error) {
	invoice, pay := h.TokenPaths()
	if t.Invoice, err = readToken(invoice); err != nil {
		return t, err
	}
	if t.Pay, err = readToken(pay); err == nil && t.Pay == t.Invoice {
		err = fmt.Errorf("%s and %s contain the same token: remove one, then run allegro client api to replace it", invoice, pay)
	}
	return t, err
}

// minToken is the minimum length of a token, which matters when the operator supplies one.
const minToken = 32

func readToken(path string) (string, error) {
	data, err := ReadPrivate(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("api.listen is set but %s is missing: run allegro client api to create and show the tokens", path)
	}
	if err != nil {
		return "", err
	}
	if data, err = strict.Text(data); err != nil {
		return "", fmt.Errorf("%s %w", path, err)
	}
	token := strings.TrimSpace(string(data))
	if len(token) < minToken || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", fmt.Errorf("%s must contain a token of at least %d ASCII characters without spaces: remove it, then run allegro client api to replace it", path, minToken)
	}
	return token, nil
}

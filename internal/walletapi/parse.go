package walletapi

import (
	"net/http"

	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// frontEnd describes how the input of one front end is interpreted.
type frontEnd struct {
	parseAmount func(text string, asset *netfile.Asset) (uint256.Int, error)
	parsePage   func(r *http.Request, filters ...string) (httpkit.Page, error)
	readBody    func(r *http.Request, into any) error
	cursor      func(next uint64) *string
	orderTime   string // the time of an order that a period selects by default
	limited     bool   // payments and refunds count against the daily limit
}

var (
	viaSocket = frontEnd{parseAmount: parseTokens, parsePage: control.ParsePage, readBody: control.ReadBody, cursor: control.CursorOf, orderTime: "paid"}
	viaHTTP   = frontEnd{
		parseAmount: parseUnits, readBody: httpkit.ReadWithoutNulls, cursor: httpkit.CursorOf, limited: true,
		orderTime: "accepted",                                                                               // programs poll with since, and must also get the payments that are read late
		parsePage: func(r *http.Request, _ ...string) (httpkit.Page, error) { return httpkit.ParsePage(r) }, // the route checks the parameter names
	}
)

// invalid marks err as the caller's fault. It returns nil for nil.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	return httpkit.BadRequestf("%v", err)
}

func parseTokens(text string, asset *netfile.Asset) (uint256.Int, error) {
	units, err := netfile.ParseAmount(text, asset.Decimals)
	return units, invalid(err)
}

func parseUnits(text string, asset *netfile.Asset) (uint256.Int, error) {
	units, err := httpkit.ParseUnits(text, asset)
	if minimum := uint256.Int(asset.MinAmount); err == nil && units.Lt(&minimum) {
		err = httpkit.BadRequestf("amount %s must be at least %s", units.Dec(), minimum.Dec())
	}
	return units, err
}

// money parses an asset, which defaults to the network's first, and an optional amount of it.
func (s *service) money(via frontEnd, assetName string, amount *string) (common.Address, *uint256.Int, error) {
	asset, err := s.server.File.AssetNamed(assetName)
	if err != nil || amount == nil {
		return common.Address(asset.Address), nil, invalid(err)
	}
	units, err := via.parseAmount(*amount, &asset)
	return common.Address(asset.Address), &units, err
}

// optionalAsset returns the name of an asset, or fallback for nil. An empty string is an error, as in optionalAddress.
func optionalAsset(text *string, fallback string) (string, error) {
	if text == nil {
		return fallback, nil
	}
	if *text == "" {
		return "", httpkit.BadRequestf("asset is empty: give it a value, or leave it out")
	}
	return *text, nil
}

// optionalAddress parses an address, and returns zero only for nil. An empty string is an error, so that a blank form
// field cannot send money to a default.
func optionalAddress(name string, text *string) (a common.Address, err error) {
	if text == nil {
		return a, nil
	}
	if a, err = httpkit.ParseAddress(name, *text); err == nil && a == (common.Address{}) {
		err = httpkit.BadRequestf("%s: %q is not an account", name, *text)
	}
	return a, err
}

// ownAccount parses one of the wallet's accounts. nil selects the first.
func (s *service) ownAccount(name string, text *string) (common.Address, error) {
	if text == nil {
		return s.wallet.Address(), nil
	}
	account, err := optionalAddress(name, text)
	if err == nil && s.wallet.CheckAccount(account) != nil {
		err = httpkit.BadRequestf("%s: this wallet does not use the account %s", name, account)
	}
	return account, err
}

package walletapi

import (
	"net/http"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// optionalAddress reads an address that may be left out, and is zeros only then. An empty one is refused: a
// field that a form left blank must not send money to a default.
func optionalAddress(what string, text *string) (a common.Address, err error) {
	if text == nil {
		return a, nil
	}
	if a, err = httpkit.ParseAddress(what, *text); err == nil && a == (common.Address{}) {
		err = httpkit.BadRequestf("%s: %q is nobody's account", what, *text)
	}
	return a, err
}

// money reads a token, by default the network's first, and an amount of it if there is one.
func (s *Server) money(name string, amount *string) (common.Address, *uint256.Int, error) {
	asset, err := s.cfg.File.AssetNamed(name)
	if err != nil {
		return common.Address{}, nil, httpkit.BadRequestf("%v", err)
	}
	if amount == nil {
		return common.Address(asset.Address), nil, nil
	}
	units, err := httpkit.ParseUnits(*amount, &asset)
	if least := uint256.Int(asset.MinAmount); err == nil && units.Lt(&least) {
		err = httpkit.BadRequestf("amount %s: the least that can be paid is %s", units.Dec(), least.Dec())
	}
	return common.Address(asset.Address), &units, err
}

// idOf reads the tx id of a path.
func idOf(r *http.Request) (fastpay.ID, error) {
	hash, err := httpkit.ParseHash("id", r.PathValue("id"))
	return fastpay.ID(hash), err
}

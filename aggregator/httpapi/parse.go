package httpapi

import (
	"strings"

	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// asset finds an asset by symbol or address.
func (s *Server) asset(text string) (netfile.Asset, error) {
	if a, ok := s.cfg.File.AssetBySymbol(text); ok {
		return a, nil
	}
	var address netfile.Address
	if address.UnmarshalText([]byte(text)) == nil {
		if a, ok := s.cfg.File.AssetByAddress(common.Address(address)); ok {
			return a, nil
		}
	}
	var symbols []string
	for _, a := range s.cfg.File.Assets {
		symbols = append(symbols, a.Symbol)
	}
	return netfile.Asset{}, httpkit.BadRequestf("asset %q is not in the network file, which lists %s", text, strings.Join(symbols, ", "))
}

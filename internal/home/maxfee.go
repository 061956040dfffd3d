package home

import (
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/holiman/uint256"
)

// maxFee returns client.max_fee in units of the network's first asset. A committee names its fees in units, whatever
// the asset.
func (h *Home) maxFee(f *netfile.File) (*uint256.Int, error) {
	units, err := netfile.ParseAmount(h.config.Client.MaxFee, f.Assets[0].Decimals)
	if err != nil {
		return nil, fmt.Errorf("%s: client.max_fee in %s: %w", h.ConfigPath(), f.Assets[0].Symbol, err)
	}
	return &units, nil
}

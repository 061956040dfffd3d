package home

import "github.com/allegro-p2p/allegro/p2p/netfile"

// Validator is what only a validator needs.
type Validator struct {
	Sponsor netfile.Address `toml:"sponsor" comment:"Account in keystore/ that pays the fees of what this validator puts on the chain; zeros: none."`
}

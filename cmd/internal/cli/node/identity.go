package node

import (
	"encoding/hex"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// NewSelf describes the peer of a home that does not run, with the addresses that its
// config fixes: port 0 and wildcards are known only once it runs.
func NewSelf(h *home.Home) (*api.Self, error) {
	identity, err := h.Identity()
	if err != nil {
		return nil, cli.HomeError(err)
	}
	config := h.Config()
	self := &api.Self{
		Schema: api.SelfSchema, Name: config.Node.Name, Role: config.Node.Role, PeerID: identity.PeerID().String(),
		Addresses: []string{}, Home: h.Dir(), Version: cli.BuildVersion(),
	}
	dialable := config.P2P.Announce
	if len(dialable) == 0 {
		dialable = config.P2P.Listen
	}
	for _, a := range dialable {
		if full := a + "/p2p/" + self.PeerID; isPeerAddress(full) {
			self.Addresses = append(self.Addresses, full)
		}
	}
	if file, err := h.Network(); err == nil { // who makes a committee asks before there is one
		self.NetworkDigest = new(file.Digest().Hex())
	}
	if self.Role == p2p.RoleValidator {
		if self.ValidatorKey, err = cli.VotePublicKey(h); err != nil {
			return nil, err
		}
		key, err := h.VoteKey()
		if err != nil {
			return nil, cli.HomeError(err)
		}
		if self.VaultKey, err = api.VaultKeyOf(key); err != nil {
			return nil, cli.Fail(cli.ExitInternal, "%w", err)
		}
	}
	if _, account := config.AccountSetting(); account != nil && *account != (netfile.Address{}) {
		self.Account = account
	}
	if file, err := h.Network(); err == nil && self.ValidatorKey != nil && self.Account != nil {
		key, err := h.VoteKey()
		if err != nil {
			return nil, cli.HomeError(err)
		}
		self.SeatProof = new(hex.EncodeToString(netfile.SignSeat(file.Chain.ID, api.MemberOf(self, file.Chain.Lane), key)))
	}
	return self, nil
}

// isPeerAddress reports whether others can dial an address.
func isPeerAddress(s string) bool {
	_, err := p2p.ParsePeer(s)
	return err == nil
}

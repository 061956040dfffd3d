package home

import (
	"encoding/hex"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Describe returns the identity of the home's peer without running it. version is the program's version. Addresses
// with port 0 or a wildcard host are omitted, because they are known only at run time.
func (h *Home) Describe(version string) (*api.Self, error) {
	identity, err := h.Identity()
	if err != nil {
		return nil, err
	}
	self := &api.Self{
		Schema: api.SelfSchema, Name: h.config.Node.Name, Role: h.config.Node.Role, PeerID: identity.PeerID().String(),
		Addresses: []string{}, Home: h.dir, Version: version,
	}
	addresses := h.config.P2P.Announce
	if len(addresses) == 0 {
		addresses = h.config.P2P.Listen
	}
	for _, a := range addresses {
		a += "/p2p/" + self.PeerID
		if _, err := p2p.ParsePeer(a); err == nil {
			self.Addresses = append(self.Addresses, a)
		}
	}
	if _, account := h.config.AccountSetting(); account != nil && *account != (netfile.Address{}) {
		self.Account = account
	}
	file, networkErr := h.Network() // the first committee is formed from identities before the file exists
	if networkErr == nil {
		self.NetworkDigest = new(file.Digest().Hex())
	}
	if self.Role != p2p.RoleValidator {
		return self, nil
	}
	key, err := h.VoteKey()
	if err != nil {
		return nil, err
	}
	return self, key.Describe(self, file)
}

// Describe adds the key to a peer's identity. The vault key and the proof of the seat require the private key, and the
// proof also a network file, which may be nil.
func (k *VoteKey) Describe(self *api.Self, file *netfile.File) (err error) {
	if self.ValidatorKey, self.Signer = &k.Public, k.Signer; k.Private == nil {
		return nil
	}
	if self.VaultKey, err = api.VaultKeyOf(k.Private); err == nil && file != nil && self.Account != nil {
		self.SeatProof = new(hex.EncodeToString(netfile.SignSeat(file.Chain.ID, api.MemberOf(self, file.Chain.Lane), k.Private)))
	}
	return err
}

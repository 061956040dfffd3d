package testnet

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// Names of the first peers of each role. Further peers are numbered.
var (
	clientNames     = []string{"alice", "bob", "carol", "peggy", "trent", "victor", "walter"}
	validatorNames  = []string{"dave", "edgar", "frank", "grace", "heidi", "ivan", "judy"}
	aggregatorNames = []string{"olivia"}
)

// ValidatorName returns the name of the i-th validator.
func ValidatorName(i int) string { return nameOf(validatorNames, "validator", i) }

// AggregatorName returns the name of the i-th aggregator.
func AggregatorName(i int) string { return nameOf(aggregatorNames, "aggregator", i) }

func nameOf(names []string, role string, i int) string {
	if i < len(names) {
		return names[i]
	}
	return fmt.Sprintf("%s-%d", role, i+1)
}

// keySeed derives a testnet key from public text. Anyone can compute these keys, so they must never hold real money.

func keySeed(use, name string) [32]byte {
	return sha256.Sum256([]byte("allegro/testnet/" + use + "/" + name))
}

// VoteKey returns a validator's Ed25519 key. The seed was chosen so that the named validators' signer indexes follow
// the order of their names.
func VoteKey(name string) ed25519.PrivateKey {
	seed := keySeed("vote 48", name)
	return ed25519.NewKeyFromSeed(seed[:])
}

// vaultMember returns the key by which a vault identifies a validator.
func vaultMember(name string) netfile.Key {
	member, err := VaultMember(VoteKey(name))
	if err != nil {
		panic("testnet: deriving a key from a fixed seed: " + err.Error())
	}
	return member
}

// nodeKey returns the public key of a validator's chain node. The embedded chain has no consensus that would use it.
func nodeKey(name string) (key netfile.Key) {
	seed := keySeed("node", name)
	copy(key[:], ed25519.NewKeyFromSeed(seed[:]).Public().(ed25519.PublicKey))
	return key
}

// chooseAccounts assigns each client its account. With [Config.OneHome] it takes the client's first key whose lane has
// the same home validator as the first client's.
func (n *Network) chooseAccounts() {
	n.accounts = make(map[string]*ecdsa.PrivateKey)
	home := -1
	for _, a := range n.cfg.Clients {
		for try := 0; n.accounts[a.Name] == nil; try++ {
			name := a.Name
			if try > 0 {
				name = fmt.Sprintf("%s %d", a.Name, try)
			}
			key := n.cfg.accountKey("account", name)
			lane := fastpay.Lane{ChainID: n.rules.ChainID(), Asset: Asset, Sender: addressOf(key)}
			at := lane.Home(n.committee, 0)
			if home < 0 {
				home = at
			}
			if at == home || !n.cfg.OneHome {
				n.accounts[a.Name] = key
			}
		}
	}
}

// clientKey returns a client's account, also for a client that was added later.
func (n *Network) clientKey(name string) *ecdsa.PrivateKey {
	if key := n.accounts[name]; key != nil {
		return key
	}
	return n.cfg.accountKey("account", name)
}

// MoreKeys returns a client's additional accounts.
func (c *Config) MoreKeys(name string) []*ecdsa.PrivateKey {
	keys := make([]*ecdsa.PrivateKey, c.MoreAccounts)
	for i := range keys {
		keys[i] = c.accountKey("account", fmt.Sprintf("%s, further %d", name, i+1))
	}
	return keys
}

// accountKey returns a secp256k1 key, such as a client's or a sponsor's.
func (c *Config) accountKey(use, name string) *ecdsa.PrivateKey {
	seed := keySeed(use, c.Salt+name)
	key, err := crypto.ToECDSA(seed[:])
	if err != nil {
		panic("testnet: deriving a key from a fixed seed: " + err.Error())
	}
	return key
}

func addressOf(key *ecdsa.PrivateKey) common.Address { return crypto.PubkeyToAddress(key.PublicKey) }

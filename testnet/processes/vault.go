package processes

import (
	"context"
	"crypto/ecdsa"
	"encoding/hex"
	"fmt"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// makeVaultMaker generates the account that creates the network's vault and does nothing else.
func (n *Net) makeVaultMaker() error {
	key, err := crypto.GenerateKey()
	if err != nil {
		return fmt.Errorf("making an account: %w", err)
	}
	n.state.VaultMaker = hex.EncodeToString(crypto.FromECDSA(key))
	return nil
}

func (n *Net) vaultMaker() (*ecdsa.PrivateKey, error) {
	key, err := crypto.HexToECDSA(n.state.VaultMaker)
	if err != nil {
		return nil, fmt.Errorf("reading %s: vault_maker_key: %w", stateName, err)
	}
	return key, nil
}

// nameVault writes the vault's version and address into an otherwise complete network file.
func (n *Net) nameVault(file *netfile.File) error {
	if n.state.Spec.VaultVersion != vault.V1 {
		return testnet.NameVault(file)
	}
	maker, err := n.vaultMaker()
	if err != nil {
		return err
	}
	file.Chain.Vault = testnet.VaultAt(maker)
	return nil
}

// accountKey reads the key of a client's account from its home.
func (n *Net) accountKey(name string) (*ecdsa.PrivateKey, error) {
	h, err := home.Open(filepath.Join(n.dir, name), func(string) (string, bool) { return "", false })
	if err != nil {
		return nil, err
	}
	password, _, err := h.Password()
	if err != nil {
		return nil, err
	}
	return h.AccountKey(common.Address(h.Config().Client.Account), password)
}

// openVault makes the vault and puts the clients' money into it, when the network is first up.
func (n *Net) openVault(ctx context.Context) error {
	if n.state.VaultMaker == "" || n.state.VaultOpen {
		return nil
	}
	file, err := n.File()
	if err != nil {
		return err
	}
	maker, err := n.vaultMaker()
	if err != nil {
		return err
	}
	holders := []testnet.Holder{testnet.FaucetHolder()}
	for _, c := range n.state.Spec.Clients {
		key, err := n.accountKey(c.Name)
		if err != nil {
			return err
		}
		holders = append(holders, testnet.Holder{Key: key, Units: c.Balance})
	}
	urls := n.state.Spec.ChainURLs
	if n.ownChain() {
		urls = []string{n.ChainURL()}
	}
	nodes, err := testnet.DialNodes(ctx, urls)
	if err != nil {
		return err
	}
	defer nodes.Close()
	if err := nodes.OpenVault(ctx, file, maker, holders); err != nil {
		return err
	}
	n.state.VaultOpen = true
	return n.save()
}

package processes

import (
	"context"
	"crypto/ecdsa"
	"encoding/hex"
	"fmt"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// newVaultCreator generates the account that deploys the network's vault and does nothing else.
func (n *Net) newVaultCreator() (*ecdsa.PrivateKey, error) {
	key, err := crypto.GenerateKey()
	if err != nil {
		return nil, fmt.Errorf("generating an account: %w", err)
	}
	n.state.VaultMaker = hex.EncodeToString(crypto.FromECDSA(key))
	return key, nil
}

// accountKey reads the key of a client's account from its home directory.
func (n *Net) accountKey(name string) (*ecdsa.PrivateKey, error) {
	h, err := n.openHome(name)
	if err != nil {
		return nil, err
	}
	password, _, err := h.Password()
	if err != nil {
		return nil, err
	}
	return h.AccountKey(common.Address(h.Config().Client.Account), password)
}

// openVault deploys the vault and deposits the clients' money when the network first starts.
func (n *Net) openVault(ctx context.Context) error {
	if n.state.VaultMaker == "" || n.state.VaultOpen {
		return nil
	}
	file, err := n.File()
	if err != nil {
		return err
	}
	maker, err := crypto.HexToECDSA(n.state.VaultMaker)
	if err != nil {
		return fmt.Errorf("reading %s: vault_maker_key: %w", stateName, err)
	}
	holders := []testnet.Holder{testnet.FaucetHolder()}
	for _, c := range n.state.Spec.Clients {
		key, err := n.accountKey(c.Name)
		if err != nil {
			return err
		}
		holders = append(holders, testnet.Holder{Key: key, Units: c.Balance})
	}
	nodes, err := n.dialNodes(ctx)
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

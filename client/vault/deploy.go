package vault

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	contract "github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// ErrNotDeployed means that the deploying transaction was executed and created no vault at the network's address.
var ErrNotDeployed = errors.New("no vault was created")

// Deploy creates the vault that the network file names. Any account can deploy version 2. Version 1 must be the first
// contract of the account from which its address was derived.
func (c *Client) Deploy(ctx context.Context) (common.Hash, error) {
	switch code, err := c.cfg.Chain.CodeHash(ctx, c.address); {
	case err != nil:
		return common.Hash{}, err
	case code != common.Hash{}:
		return common.Hash{}, errorf(ErrInvalid, "a contract already exists at %s", c.address)
	}
	first, delay := c.cfg.Rules.Committees()[0], c.cfg.Rules.MaxLife()
	if c.version == contract.V1 {
		if own := crypto.CreateAddress(c.cfg.Account, 0); own != c.address {
			return common.Hash{}, errorf(ErrInvalid, "account %s would deploy at %s, but the network file names %s: use the account that was passed to allegro committee new --vault",
				c.cfg.Account, own, c.address)
		}
	} else if want := vaultlist.Address(first, delay); want != c.address {
		return common.Hash{}, errorf(ErrInvalid, "the network file names the vault %s, but its first committee and max_life_seconds give the address %s: "+
			"if they were edited after the file was created, set chain.vault to that address in every home", c.address, want)
	}
	to, input, gas := vaultlist.Creation(first, delay)
	call := tx76.Call{To: to, Input: input}
	gas, err := c.cfg.Chain.GasLimit(ctx, c.cfg.Account, call, gas)
	if err != nil {
		return common.Hash{}, err
	}
	hash, err := c.transact(ctx, c.payer(), gas, call)
	if err != nil {
		return hash, err
	}
	switch code, err := c.cfg.Chain.CodeHash(ctx, c.address); {
	case err != nil:
		return hash, &UnreadError{hash, err}
	case code == c.version.CodeHash():
		return hash, c.awaitFinal(ctx, hash)
	case to == nil:
		return hash, errorf(ErrNotDeployed, "transaction %s created no vault at %s: the account has already deployed a contract; use a new account", hash, c.address)
	}
	return hash, errorf(ErrNotDeployed, "transaction %s created no vault at %s: the chain has no CREATE2 factory at %s", hash, c.address, to)
}

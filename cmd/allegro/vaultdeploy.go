package main

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/urfave/cli/v3"
)

// deployGas is the gas limit of the transaction that makes a vault.
const deployGas = 29_000_000

func deployVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if err := takesNothing(cmd); err != nil {
		return err
	}
	return inVault(ctx, cmd, func(s *safe) error {
		if code, err := s.chain.CodeHash(ctx, s.address); err != nil || code != (common.Hash{}) {
			if err == nil {
				err = fail(exitUsage, "there is a contract at %s already", s.address)
			}
			return err
		}
		if own := crypto.CreateAddress(s.owner, 0); own != s.address {
			return fail(exitUsage, "account %s makes its contract at %s, %s names %s: run this in the home whose account allegro committee new --vault was given",
				s.owner, own, s.home.NetworkPath(), s.address)
		}
		creation := vault.EncodeCreation(vaultlist.CommitteeOf(s.rules.Committees()[0]), s.rules.MaxLife())
		hash, err := s.transact(ctx, deployGas, tx76.Call{Input: creation})
		if err != nil {
			return err
		}
		if code, err := s.chain.CodeHash(ctx, s.address); err != nil || code != vault.CodeHash() {
			if err == nil {
				err = fail(exitInternal, "transaction %s made no vault at %s: the account has made a contract before, use a new one", hash, s.address)
			}
			return err
		}
		return s.tell(asJSON, s.document(s.owner, hash), "the vault is at %s, by transaction %s", s.address, hash)
	})
}

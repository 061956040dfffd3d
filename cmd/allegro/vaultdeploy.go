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
		first, delay := s.rules.Committees()[0], s.rules.MaxLife()
		if vaultlist.VersionOf(first) == vault.V1 {
			if own := crypto.CreateAddress(s.owner, 0); own != s.address {
				return fail(exitUsage, "account %s makes its contract at %s, %s names %s: run this in the home whose account allegro committee new --vault was given",
					s.owner, own, s.home.NetworkPath(), s.address)
			}
		} else if want := vaultlist.Address(first, delay); want != s.address {
			return fail(exitUsage, "%s names the vault %s, but its first committee and max_life_seconds give the address %s: "+
				"if they were edited after the file was created, set chain.vault to that address in every home", s.home.NetworkPath(), s.address, want)
		}
		to, input, gas := vaultlist.Creation(first, delay)
		hash, err := s.transact(ctx, gas, tx76.Call{To: to, Input: input})
		if err != nil {
			return err
		}
		if code, err := s.chain.CodeHash(ctx, s.address); err != nil || code != vaultlist.VersionOf(first).CodeHash() {
			if err == nil && to == nil {
				err = fail(exitInternal, "transaction %s made no vault at %s: the account has made a contract before, use a new one", hash, s.address)
			} else if err == nil {
				err = fail(exitInternal, "transaction %s made no vault at %s: the chain has no CREATE2 factory at %s", hash, s.address, to)
			}
			return err
		}
		return s.tell(asJSON, s.document(s.owner, hash), "the vault is at %s, by transaction %s", s.address, hash)
	})
}

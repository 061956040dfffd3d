package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// ErrWrongVault means that the contract in the network file cannot safely hold the network's funds. Certificates would
// be unsafe or worthless.
var ErrWrongVault = errors.New("the vault in the network file is not valid for this network: correct chain.vault")

// ErrVaultUnverified means that the node cannot show how a version 1 vault was created. Its creator may have given
// itself a balance, and could then withdraw the deposits of others.
var ErrVaultUnverified = errors.New("the creation of this version 1 vault cannot be verified, so its deposits are only as safe as its creator is honest")

// errNoVault means that the chain node has not reached the block that deployed the vault.
var errNoVault = errors.New("the node's newest block has no contract at chain.vault: it has not been deployed yet (allegro vault deploy), or the node still has to catch up")

// custody checks where a network keeps its users' funds.
type custody interface {
	verifyCreation(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules) error
	checkCommittees(ctx context.Context, chain *tempo.Chain, committees []*fastpay.Committee) error
	registerConditions(w *monitor)
}

func custodyOf(c *fastpay.Committee) custody {
	if c.LaneKind() == fastpay.VaultLane {
		return vaultCustody{}
	}
	return selfCustody{}
}

// selfCustody means that funds stay in their owners' accounts, so there is nothing to check.
type selfCustody struct{}

func (selfCustody) verifyCreation(context.Context, *tempo.Chain, *fastpay.Rules) error { return nil }
func (selfCustody) checkCommittees(context.Context, *tempo.Chain, []*fastpay.Committee) error {
	return nil
}
func (selfCustody) registerConditions(*monitor) {}

// vaultCustody means that a vault contract holds the funds.
type vaultCustody struct{}

func (vaultCustody) registerConditions(w *monitor) { w.Health.Register("backing", w.backing) }

// CheckVault compares the contract that a network file names with the rules: its code, its exit delay, how it was
// created, and its committees (section 11). It accepts a version 1 vault whose creation cannot be verified, and logs a
// warning.
func CheckVault(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules, now uint64) error {
	funds := custodyOf(rules.CommitteeAt(now))
	switch err := funds.verifyCreation(ctx, chain, rules); {
	case errors.Is(err, ErrVaultUnverified):
		logger.Warnw("the vault's creation cannot be verified", "error", err)
	case err != nil:
		return err
	}
	return funds.checkCommittees(ctx, chain, rules.Committees())
}

// VerifyVaultCreation checks that the vault of a network was created by this program's creation code, with the network's
// first committee and an exit delay between max_life and [vault.MaxDelay]. If not, the error is [ErrWrongVault].
//
// For version 2 the current state is enough. Version 1 requires the creating transaction; if the node does not provide
// it, the error is [ErrVaultUnverified]. For a network without a vault the result is nil.
func VerifyVaultCreation(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules) error {
	return custodyOf(rules.Committees()[0]).verifyCreation(ctx, chain, rules)
}

func (vaultCustody) verifyCreation(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules) error {
	first := rules.Committees()[0]
	contract, version := first.Vault(), vaultlist.VersionOf(first)
	switch code, err := chain.CodeHash(ctx, contract); {
	case err != nil:
		return err
	case code == [32]byte{}:
		return errNoVault
	case code != version.CodeHash():
		return fmt.Errorf("%w: the contract at %s does not have the code of a version %d vault", ErrWrongVault, contract, version)
	}
	delay, err := exitDelay(ctx, chain, rules)
	if err != nil {
		return err
	}
	if version == vault.V1 {
		return checkCreatingTransaction(ctx, chain, first, delay)
	}
	if want := vaultlist.Address(first, delay); contract != want {
		return fmt.Errorf("%w: the contract at %s was not created for this network's first committee, whose vault is at %s", ErrWrongVault, contract, want)
	}
	return nil
}

// exitDelay reads a vault's exit delay and checks its bounds.
func exitDelay(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules) (uint64, error) {
	answer, err := chain.View(ctx, rules.Committees()[0].Vault(), vault.EncodeDelay())
	if err != nil {
		return 0, err
	}
	switch delay, err := vault.DecodeDelay(answer); {
	case err != nil:
		return 0, err
	case delay < rules.MaxLife():
		return 0, fmt.Errorf("%w: an exit from it takes %d s, and payments live for up to %d s", ErrWrongVault, delay, rules.MaxLife())
	case delay > vault.MaxDelay:
		return 0, fmt.Errorf("%w: an exit from it takes %d s, and must take at most %d s", ErrWrongVault, delay, vault.MaxDelay)
	default:
		return delay, nil
	}
}

// checkCreatingTransaction compares the transaction that created a version 1 vault with the expected creation code.
func checkCreatingTransaction(ctx context.Context, chain *tempo.Chain, first *fastpay.Committee, delay uint64) error {
	switch code, err := chain.VaultCreation(ctx, first.Vault()); {
	case errors.Is(err, tempo.ErrForeignCreation):
		return fmt.Errorf("%w: %w", ErrWrongVault, err)
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("%w: %w", ErrVaultUnverified, err)
	case !bytes.Equal(code, vault.V1.EncodeCreation(vaultlist.CommitteeOf(first), delay)):
		return fmt.Errorf("%w: the contract at %s was created by other code or for another committee", ErrWrongVault, first.Vault())
	}
	return nil
}

// checkCommittees rejects a vault that does not know the first committee, or has different successors. The vault may
// lack the latest committees, because validators must be running to register them.
func (vaultCustody) checkCommittees(ctx context.Context, chain *tempo.Chain, committees []*fastpay.Committee) error {
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return err
	}
	for _, c := range committees {
		answer, err := chain.ViewAt(ctx, head, c.Vault(), vault.EncodeOffice(c.ID()))
		if err != nil {
			return err
		}
		switch end, relieved, err := vault.DecodeOffice(answer); {
		case err != nil:
			return err
		case end == 0:
			return fmt.Errorf("%w: it does not know committee %s", ErrWrongVault, c.ID())
		case !relieved:
			return nil
		}
	}
	return nil
}

package peer

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// ErrWrongVault means that the contract which the network file names cannot hold the network's money: certificates would
// not be safe, or worth nothing.
var ErrWrongVault = errors.New("the vault of the network file is not one for this network: correct chain.vault")

// errNoVault tells that the node has not come to the block with the vault yet.
var errNoVault = errors.New("the node's newest block has no contract at chain.vault: it was not made yet (allegro vault deploy), or the node still has to catch up")

// CheckVault compares the contract that a network file names with what the rules ask for: its code, how long exits take,
// and its committees (section 11).
func CheckVault(ctx context.Context, chain *tempo.Chain, rules *fastpay.Rules, now uint64) error {
	committee := rules.CommitteeAt(now)
	if committee.LaneKind() != fastpay.VaultLane {
		return nil
	}
	contract := committee.Vault()
	code, err := chain.CodeHash(ctx, contract)
	switch {
	case err != nil:
		return err
	case code == [32]byte{}:
		return errNoVault
	case code != vault.CodeHash():
		return fmt.Errorf("%w: the contract at %s has other code", ErrWrongVault, contract)
	}
	answer, err := chain.View(ctx, contract, vault.EncodeDelay())
	if err != nil {
		return err
	}
	delay, err := vault.DecodeDelay(answer)
	if err != nil {
		return err
	}
	if delay < rules.MaxLife() {
		return fmt.Errorf("%w: an exit from it takes %d s, and payments live for up to %d s", ErrWrongVault, delay, rules.MaxLife())
	}
	return checkOffices(ctx, chain, rules.Committees())
}

// checkOffices refuses a vault that does not know the first committee, or has other successors. It may lack the last ones:
// validators have to run to appoint those.
func checkOffices(ctx context.Context, chain *tempo.Chain, committees []*fastpay.Committee) error {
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

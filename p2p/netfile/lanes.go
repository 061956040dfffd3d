package netfile

import (
	"errors"
	"fmt"
	"math"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
)

// laneKind holds everything in a network file that depends on chain.lane.
type laneKind struct {
	fee, surcharge uint64 // defaults; see [DefaultFees]
	feeGasLimit    uint64 // the lowest gas limit of a committee that charges fees
	maxCommittees  int    // the number of committees that the file may list
	nodeKey        string // describes the required node_key; empty if node_key must be empty

	check        func(Chain) error // checks the keys of [chain] that depend on the kind
	chargesFees  func(Chain) bool
	newCommittee func(Chain, Committee, []fastpay.Member) (*fastpay.Committee, error) // without the committee's fees
}

var laneKinds = map[Lane]laneKind{
	PaymentLane: {
		// An ordinary account can be emptied between the vote and the block, so the fee of every payment must cover
		// creating the payee's balance again.
		fee: 7_000, surcharge: defaultSurcharge, feeGasLimit: fastpay.FeePaymentGas, maxCommittees: math.MaxInt,
		check: checkAccounts, chargesFees: func(Chain) bool { return true }, newCommittee: accountCommittee(fastpay.PaymentLane),
	},
	SubBlockLane: {
		maxCommittees: math.MaxInt, nodeKey: "its Tempo consensus key",
		check: checkAccounts, chargesFees: func(Chain) bool { return false }, newCommittee: accountCommittee(fastpay.SubBlockLane),
	},
	VaultLane: {
		// The fee covers a settlement batch that holds only one payment.
		fee: 3_000, surcharge: defaultSurcharge, maxCommittees: 1, nodeKey: "its voting address, which allegro init prints",
		check: checkVault, chargesFees: func(c Chain) bool { return c.VaultVersion == 2 }, newCommittee: vaultCommittee,
	},
}

const (
	// defaultSurcharge covers a new storage slot (250,000 gas) and a payout.
	defaultSurcharge = 6_000
	// maxVaultBlockTime gives a settlement batch two blocks before it expires.
	maxVaultBlockTime = 12
)

func checkAccounts(c Chain) error {
	switch {
	case c.Vault != Address{}:
		return fmt.Errorf("chain.vault requires lane %q: leave it out with lane %q", VaultLane, c.Lane)
	case c.VaultVersion != 0:
		return fmt.Errorf("chain.vault_version requires lane %q: leave it out with lane %q", VaultLane, c.Lane)
	}
	return nil
}

func checkVault(c Chain) error {
	switch {
	case c.Vault == Address{}:
		return errors.New("chain.vault is missing: set it to the address of the contract that holds the money")
	case c.BlockTimeSeconds > maxVaultBlockTime:
		return fmt.Errorf("chain.block_time_seconds is %d: with lane %q it must be at most %d, because settlement transactions expire after 25 seconds", c.BlockTimeSeconds, VaultLane, maxVaultBlockTime)
	case c.VaultVersion != 0 && c.VaultVersion != 2:
		return fmt.Errorf("chain.vault_version is %d: it must be 2, or left out for version 1", c.VaultVersion)
	}
	return nil
}

func accountCommittee(kind fastpay.LaneKind) func(Chain, Committee, []fastpay.Member) (*fastpay.Committee, error) {
	return func(chain Chain, c Committee, members []fastpay.Member) (*fastpay.Committee, error) {
		committee, err := fastpay.NewCommittee(chain.ID, c.Epoch, c.Start, c.End, kind, members)
		if err != nil {
			return nil, err
		}
		return committee.WithGas(c.Gas())
	}
}

func vaultCommittee(chain Chain, c Committee, members []fastpay.Member) (*fastpay.Committee, error) {
	build := fastpay.NewVaultCommittee
	if chain.VaultVersion == 2 {
		build = fastpay.NewVaultCommitteeV2
	}
	return build(chain.ID, c.Epoch, c.Start, c.End, common.Address(chain.Vault), members)
}

// kind returns the properties of the lane. An unknown lane, which validation rejects, gets those of a payment lane, so
// that lookups in a file that was never validated do not panic.
func (l Lane) kind() laneKind {
	if kind, ok := laneKinds[l]; ok {
		return kind
	}
	return laneKinds[PaymentLane]
}

package devchain

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Config configures a development chain. Start from DefaultConfig.
type Config struct {
	// ChainID is the id that transactions must be signed for.
	ChainID uint64

	// BlockTime is the interval at which Run produces blocks. Timestamps are in seconds, so with a shorter interval
	// several blocks share one.
	BlockTime time.Duration

	// Manual disables automatic block production: only Mine produces blocks, and Run only waits.
	Manual bool

	// FinalityLag is the number of blocks by which the finalized and safe blocks trail the latest. With 0, every block
	// is final immediately.
	FinalityLag uint64

	// BaseFee is the constant gas price before T7, in 10^-18 USD. With 0, transactions without a tip are free. From T7
	// on it must be 0, because the chain adjusts the base fee between MinBaseFee and MaxBaseFee.
	BaseFee uint64

	// Fork is the hardfork that is active from genesis.
	Fork Fork

	// Validators lists the Ed25519 keys of the validators whose nodes a chain before T4 simulates. Each has a sub-block
	// lane, which accepts transactions only through ValidatorClient or the validator's path of Handler. Sub-blocks are
	// ordered by key, so the order of this list does not matter.
	Validators [][32]byte

	// Alloc sets the token balances at genesis, in token units: token → account → balance. It overrides the default
	// balances of the development accounts. If it is nil, a chain in Dir keeps its stored allocation.
	Alloc map[common.Address]map[common.Address]*uint256.Int

	// GenesisTime is the time of block 0, from which block times are counted. If it is zero, the chain uses the time
	// stored in Dir, or else the time at which New is called.
	GenesisTime time.Time

	// Dir is the directory that stores the blocks. If it is empty, the chain exists only in memory. A chain that is
	// started with the same Dir resumes where the previous one stopped, whether by Close, a crash or a power failure.
	// Every block is on disk before it is published. Pending transactions are not stored and must be resubmitted, and
	// no blocks are produced for the downtime. ChainID, BaseFee, Fork, Validators, GenesisTime and Alloc must not
	// change between runs; all other fields may. Only one chain at a time can use a directory.
	Dir string

	// Now is the clock. It must agree with the timers of package time, as
	// time.Now does, inside a testing/synctest bubble too.
	Now func() time.Time

	// RetainBlocks and RetainTransactions bound memory use. While the chain holds more blocks or transactions than
	// this, it prunes the oldest blocks with their state, receipts and logs. A large transaction, such as a vault's
	// batch, counts once for each full KiB of its encoding and logs.
	RetainBlocks       int
	RetainTransactions int

	// KeepReceipts simulates a pruning node: only this many recent blocks have receipts and logs. Tempo's node keeps
	// 10,064 with --full and 64 with --minimal. With 0, receipts are kept as long as their blocks.
	KeepReceipts int

	// PoolLimit is the largest number of pending transactions. At T12 a full pool evicts the lowest-priced transaction.
	PoolLimit int

	// DevRPC enables evm_mine and anvil_setStorageAt. Anybody who can reach the endpoint can then create tokens.
	DevRPC bool
}

// DefaultConfig returns a configuration with anvil's chain id, a block every 5 seconds, finality one block behind, free
// transactions and hardfork T4.
func DefaultConfig() Config {
	return Config{
		ChainID:     31337,
		BlockTime:   5 * time.Second,
		FinalityLag: 1,
		Fork:        T4,
		Now:         time.Now,
		// This is over five days of 5-second blocks. A payment with its receipt takes about 3 KiB, so the transactions
		// use about 300 MiB.
		RetainBlocks:       100_000,
		RetainTransactions: 100_000,
		// Two full blocks of payments.
		PoolLimit: 16_384,
	}
}

// Validate returns an error for the first invalid field.
func (c Config) Validate() error {
	switch {
	case c.ChainID == 0:
		return errors.New("devchain: chain id is 0: set ChainID, for example to 31337")
	case !c.Manual && c.BlockTime <= 0:
		return fmt.Errorf("devchain: block time is %s: set BlockTime to more than 0, or Manual", c.BlockTime)
	case !slices.Contains(Forks(), c.Fork):
		return fmt.Errorf("devchain: unknown hardfork %q: set Fork to one of %q", c.Fork, Forks())
	case c.Fork == T12 && c.BaseFee != 0:
		return fmt.Errorf("devchain: base fee is %d: since T7 the chain sets the base fee, so BaseFee must be 0", c.BaseFee)
	case c.Now == nil:
		return errors.New("devchain: no clock: set Now, for example to time.Now")
	case c.GenesisTime.Unix() < 0 && !c.GenesisTime.IsZero():
		return fmt.Errorf("devchain: genesis time %s is before 1970", c.GenesisTime)
	case uint64(c.RetainBlocks) <= c.FinalityLag || c.RetainBlocks < 0:
		return fmt.Errorf("devchain: RetainBlocks is %d: it must be greater than the finality lag of %d", c.RetainBlocks, c.FinalityLag)
	case c.RetainTransactions <= 0:
		return fmt.Errorf("devchain: RetainTransactions is %d: it must be greater than 0", c.RetainTransactions)
	case c.PoolLimit <= 0:
		return fmt.Errorf("devchain: PoolLimit is %d: it must be greater than 0", c.PoolLimit)
	}
	if err := checkValidators(c.Fork, c.Validators); err != nil {
		return err
	}
	for token, balances := range c.Alloc {
		if _, ok := tokenNames[token]; !ok {
			return fmt.Errorf("devchain: Alloc contains unknown token %s: this chain has only pathUSD, AlphaUSD, BetaUSD and ThetaUSD", token)
		}
		for account, amount := range balances {
			if amount == nil || amount.BitLen() > maxBalanceBits {
				return fmt.Errorf("devchain: Alloc of token %s to %s is missing or above %d bits", token, account, maxBalanceBits)
			}
		}
	}
	return nil
}

package bench

import (
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Config describes the network to measure. Start from [DefaultConfig].
type Config struct {
	Validators  int
	Clients     int // peers that hold the accounts
	Accounts    int // of all clients together
	Aggregators int
	// RoundTrip is the simulated round-trip time between any two peers.
	RoundTrip time.Duration
	// Settle produces a block each second, so that every payment settles. Otherwise only certification is measured:
	// blocks stop once each account's first payment is final, and validators stop submitting when the node's pool is
	// full.
	Settle bool
	// Vault keeps the money in a vault.
	Vault bool
	// Signers gives each validator a signer with its own database, which it reaches over TLS on loopback.
	Signers bool
	// Down is the number of validators that are stopped before the measurement. The others must form a quorum.
	Down int
	// Payees is the number of accounts that each account pays in turn; 0 means 1. They belong to different clients, which do
	// not receive each other's payments and therefore fetch them as dependencies.
	Payees int
	// Tell notifies the payees' applications of certified payments.
	Tell bool
	// Dir is the directory, on the disk to measure, in which the peers store their data. Everything is removed
	// afterwards. If it is empty, the system's temporary directory is used.
	Dir string
	// Program is the allegro binary that runs each validator and the chain as a separate process. The wallets stay in
	// this process. If it is empty, everything runs in this process.
	Program string
	// Version is the program version that peers announce.
	Version string
	// Report, if it is not nil, receives the benchmark's progress.
	Report func(Progress)

	longest time.Duration // duration of the longest run, which must fit between two blocks
	blocks  time.Duration // block time with Settle; 0 selects settleTime
}

// Progress is the progress of one step of the benchmark.
type Progress struct {
	What string
	Done float64 // from 0 to 1
}

// DefaultConfig returns four validators and enough payers to saturate them.
func DefaultConfig() Config {
	return Config{Validators: 4, Clients: 4, Accounts: 256, Tell: true, Version: "dev"}
}

// Validate returns an error for the first invalid field.
func (c *Config) Validate() error {
	switch {
	case c.Validators < 1 || c.Validators > 100:
		return fmt.Errorf("%d validators: must be between 1 and 100", c.Validators)
	case c.Clients < 1 || c.Clients > 100:
		return fmt.Errorf("%d clients: must be between 1 and 100", c.Clients)
	case c.Accounts < 2 || c.Accounts%c.Clients != 0:
		return fmt.Errorf("%d accounts for %d clients: must be at least 2 and a multiple of the number of clients", c.Accounts, c.Clients)
	case c.Payees < 0 || c.Payees > max(c.Clients-1, 1):
		return fmt.Errorf("%d payees per account: must be between 1 and %d with %d clients", c.Payees, max(c.Clients-1, 1), c.Clients)
	case c.Aggregators < 0 || c.RoundTrip < 0:
		return errors.New("aggregators and round trip must not be negative")
	case c.Down < 0 || c.running() < quorumOf(c.Validators):
		return fmt.Errorf("%d of %d validators down: must be between 0 and %d to leave a quorum", c.Down, c.Validators, c.Validators-quorumOf(c.Validators))
	case c.Program != "" && c.Down > 0:
		return errors.New("stopped validators can only be measured in one process")
	case c.Program != "" && !c.kind().processes:
		return errors.New("a network with a vault can only be measured in one process")
	case c.Program != "" && c.Signers:
		return errors.New("signers can only be measured in one process")
	case c.Program != "" && c.RoundTrip > 0:
		return errors.New("a round trip can only be simulated between peers in one process")
	}
	return nil
}

// running returns the number of validators that vote during the measurement.
func (c *Config) running() int { return c.Validators - c.Down }

func (c *Config) report(what string, done float64) {
	if c.Report != nil {
		c.Report(Progress{what, min(done, 1)})
	}
}

// kind holds the properties in which benchmarks of ordinary accounts and of a vault differ.
type kind struct {
	lane         netfile.Lane
	maxBlockTime time.Duration
	ceiling      *BlockCeiling // nil if blocks are not the limit
	processes    bool          // validators can run as processes
}

func (c *Config) kind() kind {
	if c.Vault {
		return kind{lane: netfile.VaultLane, maxBlockTime: quietVault, ceiling: new(vaultCeiling)}
	}
	return kind{lane: netfile.PaymentLane, maxBlockTime: quietTime, processes: true}
}

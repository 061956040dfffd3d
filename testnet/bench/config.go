package bench

import (
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Config says which network is measured. Start from [DefaultConfig].
type Config struct {
	Validators  int
	Clients     int // peers that hold the accounts
	Accounts    int // of all clients together
	Aggregators int
	// RoundTrip is the distance between any two peers.
	RoundTrip time.Duration
	// Settle lets a block come each second, which has every payment. Otherwise no block comes once
	// the first payment of each account is final, and validators stop submitting when the node's
	// pool is full: only certification is measured.
	Settle bool
	// Vault has the money in a vault.
	Vault bool
	// Tell lets the payees' programs be told of payments once they are certified.
	Tell bool
	// Dir is the folder in which the peers have theirs, on the disk that is measured. Nothing
	// stays there. Empty: the system's folder for such things.
	Dir string
	// Program is the allegro binary that validators and the chain run as, each a process of
	// its own; the wallets stay in this one. Empty: all of them are in one process.
	Program string
	// Version is the program's, as peers tell it.
	Version string
	// Report is called as the benchmark goes on. nil: nobody is told.
	Report func(Progress)

	longest time.Duration // that a run takes, between two blocks
	blocks  time.Duration // with Settle: between two of them; 0: settleTime
}

// Progress is how far a part of the benchmark has come.
type Progress struct {
	What string
	Done float64 // from 0 to 1
}

// DefaultConfig is four validators, and payers enough to keep them busy.
func DefaultConfig() Config {
	return Config{Validators: 4, Clients: 4, Accounts: 256, Tell: true, Version: "dev"}
}

// Validate reports the first thing that cannot be measured.
func (c *Config) Validate() error {
	switch {
	case c.Validators < 1 || c.Validators > 100:
		return fmt.Errorf("%d validators: must be between 1 and 100", c.Validators)
	case c.Clients < 1 || c.Clients > 100:
		return fmt.Errorf("%d clients: must be between 1 and 100", c.Clients)
	case c.Accounts < 2 || c.Accounts%c.Clients != 0:
		return fmt.Errorf("%d accounts for %d clients: must be at least 2 and a multiple of the number of clients", c.Accounts, c.Clients)
	case c.Aggregators < 0 || c.RoundTrip < 0:
		return errors.New("aggregators and round trip must not be negative")
	case c.Program != "" && !c.kind().processes:
		return errors.New("a network with a vault can only be measured in one process")
	case c.Program != "" && c.RoundTrip > 0:
		return errors.New("a round trip can only be simulated between peers in one process")
	}
	return nil
}

// report tells how far a part has come.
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

package devchain

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// MismatchError is returned by New if the blocks in Config.Dir belong to a chain with a different configuration.
type MismatchError struct {
	Path  string // the block log
	Field string // the field of Config: ChainID, BaseFee, Fork, Validators, GenesisTime or Alloc
	Kept  string // the stored value; empty for Alloc
	Given string // the value in Config; empty for Alloc
}

// Error names the field that differs and the remedy.
func (e *MismatchError) Error() string {
	if e.Field == "Alloc" {
		return fmt.Sprintf("devchain: the chain in %s was created with different balances: Alloc applies only to a new chain, omit it or use another directory", e.Path)
	}
	return fmt.Sprintf("devchain: %s of the chain in %s is %s, not %s: set it to %[3]s or use another directory", e.Field, e.Path, e.Kept, e.Given)
}

// logBalance is one entry of Config.Alloc.
type logBalance struct {
	Token, Account common.Address
	Amount         *uint256.Int
}

// logBalances returns the entries of an Alloc, sorted by token and account.
func logBalances(alloc map[common.Address]map[common.Address]*uint256.Int) []logBalance {
	var list []logBalance
	for token, balances := range alloc {
		for account, amount := range balances {
			list = append(list, logBalance{token, account, amount})
		}
	}
	slices.SortFunc(list, func(a, b logBalance) int {
		return cmp.Or(bytes.Compare(a.Token[:], b.Token[:]), bytes.Compare(a.Account[:], b.Account[:]))
	})
	return list
}

// start creates the genesis block and replays the stored blocks, if any.
func (c *Chain) start() error {
	if c.log == nil {
		_, err := c.createGenesis()
		return err
	}
	h, err := c.log.readHeader()
	if errors.Is(err, io.EOF) {
		b, err := c.createGenesis()
		if err != nil {
			return err
		}
		return c.log.writeHeader(newLogHeader(c.cfg, b))
	}
	if err != nil {
		return err
	}
	given := c.cfg.Alloc
	if c.cfg, err = h.adopt(c.cfg, c.log.path); err != nil {
		return err
	}
	b, err := c.createGenesis()
	switch {
	case err != nil:
		return err
	case b.hash == h.Genesis:
		return c.replay()
	case given != nil && !slices.EqualFunc(logBalances(given), h.Alloc, sameBalance):
		return &MismatchError{Path: c.log.path, Field: "Alloc"}
	default:
		return c.hashMismatch(b, h.Genesis)
	}
}

func sameBalance(a, b logBalance) bool {
	return a.Token == b.Token && a.Account == b.Account && a.Amount.Eq(b.Amount)
}

// createGenesis builds the genesis block, makes it the latest block and returns it.
func (c *Chain) createGenesis() (*block, error) {
	if c.cfg.GenesisTime.IsZero() {
		c.cfg.GenesisTime = c.now()
	}
	b, err := genesis(c.cfg, c.db)
	if err != nil {
		return nil, err
	}
	c.genesis = b
	c.append(b, nil)
	return b, nil
}

func newLogHeader(cfg Config, genesis *block) logHeader {
	h := logHeader{
		ChainID:        cfg.ChainID,
		BaseFee:        cfg.BaseFee,
		GenesisSeconds: uint64(cfg.GenesisTime.Unix()), // Validate has rejected times before 1970
		GenesisNanos:   uint64(cfg.GenesisTime.Nanosecond()),
		Genesis:        genesis.hash,
		Alloc:          logBalances(cfg.Alloc),
	}
	if cfg.Fork != T4 {
		h.Fork, h.Validators = cfg.Fork, logValidators(cfg)
	}
	return h
}

// logValidators returns the validators' keys, sorted.
func logValidators(cfg Config) []common.Hash {
	var keys []common.Hash
	for _, key := range cfg.Validators {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, common.Hash.Cmp)
	return keys
}

// adopt returns cfg with its unset fields taken from the header. It returns a *MismatchError if cfg contradicts the
// header. A different Alloc is detected later, from the genesis hash.
func (h *logHeader) adopt(cfg Config, path string) (Config, error) {
	began := time.Unix(int64(h.GenesisSeconds), int64(h.GenesisNanos))
	mismatch := func(field string, kept, given any) error {
		return &MismatchError{Path: path, Field: field, Kept: fmt.Sprint(kept), Given: fmt.Sprint(given)}
	}
	switch {
	case h.ChainID != cfg.ChainID:
		return cfg, mismatch("ChainID", h.ChainID, cfg.ChainID)
	case h.BaseFee != cfg.BaseFee:
		return cfg, mismatch("BaseFee", h.BaseFee, cfg.BaseFee)
	case cmp.Or(h.Fork, T4) != cfg.Fork:
		return cfg, mismatch("Fork", cmp.Or(h.Fork, T4), cfg.Fork)
	case !slices.Equal(h.Validators, logValidators(cfg)):
		return cfg, mismatch("Validators", h.Validators, logValidators(cfg))
	case !cfg.GenesisTime.IsZero() && !cfg.GenesisTime.Equal(began):
		return cfg, mismatch("GenesisTime", began.UTC().Format(time.RFC3339Nano), cfg.GenesisTime.UTC().Format(time.RFC3339Nano))
	}
	cfg.GenesisTime = began
	if cfg.Alloc == nil {
		cfg.Alloc = make(map[common.Address]map[common.Address]*uint256.Int)
		for _, b := range h.Alloc {
			if cfg.Alloc[b.Token] == nil {
				cfg.Alloc[b.Token] = make(map[common.Address]*uint256.Int)
			}
			cfg.Alloc[b.Token][b.Account] = b.Amount
		}
	}
	return cfg, nil
}

// replay rebuilds the blocks of the log in order, and prunes old ones as usual.
func (c *Chain) replay() error {
	for {
		record, err := c.log.readBlock()
		if errors.Is(err, io.EOF) {
			logger.Infow("resumed the stored chain", "file", c.log.path, "height", c.Height())
			return nil
		}
		if err != nil {
			return err
		}
		parent := c.head()
		txs, errs := verifyAll(record.Transactions, verify)
		for i, s := range txs {
			if errs[i] == nil {
				errs[i] = checkSupported(c.cfg.Fork, s)
			}
			if errs[i] != nil {
				return fmt.Errorf("devchain: transaction %d of block %d in %s: %w", i, parent.number()+1, c.log.path, errs[i])
			}
		}
		waited, err := c.split(txs)
		if err != nil {
			return fmt.Errorf("devchain: block %d in %s: %w", parent.number()+1, c.log.path, err)
		}
		b, done, err := c.build(parent, record.Time, record.Writes, waited)
		if err != nil {
			return err
		}
		if b.hash != record.Hash {
			return c.hashMismatch(b, record.Hash)
		}
		c.append(b, done)
	}
}

// hashMismatch returns the error for a block that replays to a different hash. Its checksum was valid, so a different
// version of the program must have written it.
func (c *Chain) hashMismatch(b *block, kept common.Hash) error {
	return fmt.Errorf("devchain: block %d of %s replays to hash %s, not %s: another version of this program wrote it, use that version or use another directory",
		b.number(), c.log.path, b.hash, kept)
}

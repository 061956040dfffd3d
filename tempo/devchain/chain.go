package devchain

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/rawdb"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/triedb"
	"github.com/ipfs/go-log/v2"

	"github.com/allegro-p2p/allegro/tempo/internal/bloom"
)

var logger = log.Logger("allegro/devchain")

// ErrClosed is returned by methods of a closed chain.
var ErrClosed = errors.New("devchain: closed")

// Chain is a development chain. Run or Mine produces its blocks, and clients connect through Client, Dial or Handler.
// All methods are safe for concurrent use.
type Chain struct {
	cfg     Config
	db      state.Database
	server  *server
	genesis *block // never pruned, because peers identify the chain by it

	// log stores the blocks, and is nil without Config.Dir. buildMu guards it.
	log *blockLog

	// buildMu serializes block production and is acquired before mu. It guards blooms and world. world is the state
	// after the latest block, or nil if it must be reloaded.
	buildMu sync.Mutex
	world   *world
	blooms  *bloom.Cache

	// admissionMu guards admissionState, the state after the latest block against which incoming transactions are
	// validated.
	admissionMu    sync.Mutex
	admissionState *world

	// mu guards the fields below. The blocks themselves are immutable.
	mu     sync.RWMutex
	closed bool
	blocks []*block // oldest first, without gaps, never empty
	byHash map[common.Hash]*block
	byTx   map[common.Hash]txLocation // included transactions
	weight int                        // of blocks
	pool   pool

	// subBlocks holds the lanes of Config.Validators. The slice never changes.
	subBlocks []*subBlock

	feed feed // has its own lock, acquired after mu
}

type txLocation struct {
	block *block
	index int
}

// New starts a chain at its genesis block, or resumes the chain stored in cfg.Dir. To resume, it replays every block
// and verifies its hash. The chain starts no goroutines until Run is called or a client connects.
//
// New returns an error that names the field if cfg is invalid, ErrInUse or a *MismatchError if cfg.Dir belongs to
// another chain, and an error with file and offset if the stored blocks are corrupt.
func New(cfg Config) (_ *Chain, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	c := &Chain{
		cfg: cfg,
		// The hash scheme keeps every referenced root readable and has no
		// goroutines of its own.
		db:     state.NewDatabase(triedb.NewDatabase(rawdb.NewMemoryDatabase(), triedb.HashDefaults), nil),
		blooms: new(bloom.Cache),
		byHash: make(map[common.Hash]*block),
		byTx:   make(map[common.Hash]txLocation),
	}
	if cfg.Dir != "" {
		if c.log, err = openLog(cfg.Dir); err != nil {
			return nil, err
		}
		defer func() {
			if err != nil {
				err = errors.Join(err, c.log.close())
			}
		}()
	}
	if c.subBlocks, err = newSubBlocks(c); err != nil {
		return nil, err
	}
	if err := c.start(); err != nil {
		return nil, err
	}
	if c.server, err = newServer(c, nil); err != nil {
		return nil, err
	}
	return c, nil
}

// GenesisHash returns the hash of block 0, which identifies the chain.
func (c *Chain) GenesisHash() common.Hash { return c.genesis.hash }

// Height returns the number of the latest block.
func (c *Chain) Height() uint64 { return c.head().number() }

// Close disconnects all clients and rejects further blocks and transactions. When it returns, no goroutine of the chain
// is serving a client, and another chain may open Config.Dir. The context of Run may be cancelled before or after
// Close. Each client must still be closed to free its own resources.
func (c *Chain) Close() error {
	c.mu.Lock()
	wasClosed := c.closed
	c.closed = true
	c.feed.close()
	c.mu.Unlock()
	if wasClosed {
		return nil
	}
	c.server.rpc.Stop()
	for _, lane := range c.subBlocks {
		lane.server.rpc.Stop()
	}
	c.feed.workers.Wait()
	c.buildMu.Lock() // wait for a block that is still being written to the log
	defer c.buildMu.Unlock()
	var logErr error
	if c.log != nil {
		logErr = c.log.close()
	}
	if err := c.db.TrieDB().Close(); err != nil {
		return errors.Join(logErr, fmt.Errorf("devchain: closing the state: %w", err))
	}
	return logErr
}

// submit adds raw transactions, in order, to the pool or to the sub-block lane at. at is nil if the endpoint does not
// belong to a validator. submit returns a hash or an error for each transaction. Before T12, resubmitting an included
// transaction is not an error.
func (c *Chain) submit(raws [][]byte, at *subBlock) ([]common.Hash, []error) {
	hashes := make([]common.Hash, len(raws))
	txs, errs := verifyAll(raws, func(raw []byte) (*signedTx, error) {
		// Skip verification for known transactions: peers resubmit slow transactions, including each other's.
		if _, _, known := c.find(crypto.Keccak256Hash(raw)); known != nil {
			return known, nil
		}
		return verify(raw)
	})
	for i, s := range txs {
		if errs[i] == nil {
			errs[i] = c.enqueue(s, at)
		}
		if errs[i] == nil {
			hashes[i] = s.hash
		}
	}
	return hashes, errs
}

// enqueue validates a transaction and adds it to the pool or to a sub-block lane.
func (c *Chain) enqueue(s *signedTx, at *subBlock) error {
	refused := c.admit(s)

	c.mu.Lock()
	defer c.mu.Unlock()
	if refused == nil {
		refused = c.checkCapacity(s, at)
	}
	_, known := c.pending(s.hash)
	switch {
	case c.closed:
		return ErrClosed
	case c.byTx[s.hash].block != nil && c.cfg.Fork != T12: // at T12 it fails with "nonce too low"
		return nil
	case known:
		return errKnown
	case refused != nil:
		return refused
	case s.isSubBlock():
		at.pool.add(s)
	case c.cfg.Fork == T12:
		return c.pool.offer(s, c.cfg.PoolLimit, c.cfg.baseFee(c.blocks[len(c.blocks)-1].header))
	default:
		c.pool.add(s)
	}
	return nil
}

// admit validates a transaction against the state of the latest block.
func (c *Chain) admit(s *signedTx) error {
	c.admissionMu.Lock()
	defer c.admissionMu.Unlock()
	head := c.head()
	if c.admissionState == nil || c.admissionState.root != head.header.Root {
		w, err := c.open(head)
		if err != nil {
			return err
		}
		c.admissionState = w
	}
	return admit(c.cfg, head, c.admissionState, s)
}

// checkCapacity returns an error if the pool or lane cannot accept a transaction. The caller holds mu.
func (c *Chain) checkCapacity(s *signedTx, at *subBlock) error {
	if s.isSubBlock() {
		return c.checkSubBlockCapacity(s, at)
	}
	if len(c.pool.queue) >= c.cfg.PoolLimit && c.cfg.Fork != T12 {
		return fmt.Errorf("txpool is full: %d transactions are pending, try again after the next block", len(c.pool.queue))
	}
	return nil
}

// pending looks up a pending transaction. The caller holds mu.
func (c *Chain) pending(hash common.Hash) (*signedTx, bool) {
	if s, ok := c.pool.known[hash]; ok {
		return s, true
	}
	for _, lane := range c.subBlocks {
		if s, ok := lane.pool.known[hash]; ok {
			return s, true
		}
	}
	return nil, false
}

// pendingNonces returns the protocol nonces that an account's transactions in the pool use.
func (c *Chain) pendingNonces(account common.Address) map[uint64]bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	nonces := make(map[uint64]bool)
	for _, s := range c.pool.queue {
		if s.sender == account && s.tx.NonceKey.IsZero() {
			nonces[s.tx.Nonce] = true
		}
	}
	return nonces
}

// errKnown is anvil's response to a transaction that is already pending.
var errKnown = errors.New("transaction already imported")

// open returns the state after a block, for use by one goroutine.
func (c *Chain) open(b *block) (*world, error) {
	reader, err := c.db.Reader(b.header.Root)
	if err != nil {
		return nil, fmt.Errorf("state of block %d is not available, it may be older than this chain retains: %w", b.number(), err)
	}
	return newWorld(b.header.Root, reader), nil
}

func (c *Chain) head() *block {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.blocks[len(c.blocks)-1]
}

// final returns the block that is FinalityLag behind the latest, or the oldest block if there are too few.
func (c *Chain) final() *block {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.blocks[max(0, len(c.blocks)-1-int(c.cfg.FinalityLag))]
}

// blockByHash returns a block, or nil if it does not exist or was pruned.
func (c *Chain) blockByHash(hash common.Hash) *block {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.byHash[hash]
}

// blockByNumber returns a block, nil if it does not exist yet, or an error if it was pruned.
func (c *Chain) blockByNumber(number uint64) (*block, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if number == 0 {
		return c.genesis, nil
	}
	first := c.blocks[0].number()
	switch {
	case number < first:
		return nil, errPruned(number, first)
	case number-first >= uint64(len(c.blocks)):
		return nil, nil
	}
	return c.blocks[number-first], nil
}

func errPruned(number, first uint64) error {
	return fmt.Errorf("block %d was pruned: this chain retains blocks from %d on", number, first)
}

// blockRange returns the blocks from..to, inclusive, up to the latest. It returns an error if the first was pruned.
func (c *Chain) blockRange(from, to uint64) ([]*block, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	first := c.blocks[0].number()
	if from < first {
		return nil, errPruned(from, first)
	}
	end := min(to, first+uint64(len(c.blocks))-1)
	if from > end {
		return nil, nil
	}
	return slices.Clone(c.blocks[from-first : end-first+1]), nil
}

// find looks up a transaction. For a pending one only the last result is set, and for an unknown one all are nil.
func (c *Chain) find(hash common.Hash) (*block, *includedTx, *signedTx) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if at, ok := c.byTx[hash]; ok {
		tx := at.block.txs[at.index]
		return at.block, tx, tx.signedTx
	}
	s, _ := c.pending(hash)
	return nil, nil, s
}

// includes reports whether a retained block has a transaction.
func (c *Chain) includes(hash common.Hash) bool {
	b, _, _ := c.find(hash)
	return b != nil
}

// append makes a block the latest, removes the transactions in done from the pools, prunes old blocks and notifies the
// subscribers.
func (c *Chain) append(b *block, done map[common.Hash]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.blocks, c.weight = append(c.blocks, b), c.weight+b.weight()
	b.cache.reset(true)
	if n := len(c.blocks) - 1 - cachedBlocks; n >= 0 {
		c.blocks[n].cache.reset(false)
	}
	c.byHash[b.hash] = b
	for i, tx := range b.txs {
		c.byTx[tx.hash] = txLocation{b, i}
	}
	c.pool.remove(done)
	for _, lane := range c.subBlocks {
		lane.pool.remove(done)
	}
	c.pruneBlocks()
	c.feed.publish(b)
}

// pruneBlocks drops the oldest blocks beyond the configured limits, but never the final block or a later one. The
// caller holds mu.
func (c *Chain) pruneBlocks() {
	keep := int(c.cfg.FinalityLag) + 1
	n := 0
	for len(c.blocks)-n > keep && (len(c.blocks)-n > c.cfg.RetainBlocks || c.weight > c.cfg.RetainTransactions) {
		old := c.blocks[n]
		c.weight -= old.weight()
		delete(c.byHash, old.hash)
		for _, tx := range old.txs {
			delete(c.byTx, tx.hash)
		}
		if err := c.db.TrieDB().Dereference(old.header.Root); err != nil {
			logger.Warnw("cannot free the state of a pruned block", "block", old.number(), "err", err)
		}
		n++
	}
	clear(c.blocks[:n])
	c.blocks = c.blocks[n:]
}

func (c *Chain) now() time.Time { return c.cfg.Now() }

// pruned reports whether a block's receipts and logs count as pruned. Like a Tempo 1.13 node with --full or --minimal,
// the chain keeps the header and responds as if the block had no logs. The caller must not hold mu.
func (c *Chain) pruned(b *block) bool {
	return c.cfg.KeepReceipts > 0 && b.number()+uint64(c.cfg.KeepReceipts) <= c.head().number()
}

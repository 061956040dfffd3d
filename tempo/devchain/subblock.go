package devchain

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/rpc"

	"github.com/allegro-p2p/allegro/tempo"
)

// This file implements Tempo's sub-block lanes, which existed before T4. A nonce key with the prefix 0x5b selects a
// validator by the first bytes of its Ed25519 key. Such a transaction must be sent to that validator's node, which
// includes it in its sub-block of the next block. This chain simulates the nodes of all its validators.
const (
	// subBlockPrefix is the first byte of a sub-block lane's nonce key, and
	// validatorBytes the number of the validator key's bytes that follow.
	subBlockPrefix = 0x5b
	validatorBytes = 15

	// maxSubBlock and maxSubBlocks are Tempo's limits on pending transactions at one validator and at all validators.
	maxSubBlock  = 10_000
	maxSubBlocks = 100_000

	// maxValidators bounds the endpoints. It leaves each sub-block a million gas, the gas limit of a payment.
	maxValidators = 50
)

// errTargetMismatch is Tempo's error for a transaction that was sent to a node other than its validator's.
var errTargetMismatch = errors.New("subblock transaction rejected: target validator mismatch")

// errNoSubBlocks gives the reason for the rejection, which a current node omits.
var errNoSubBlocks = errors.New("subblock transaction rejected: sub-block lanes ended with T4, a nonce key must not begin with 0x5b: use another key")

// subBlock is the lane of one validator.
type subBlock struct {
	validator [32]byte
	server    *server // the endpoint of the validator's node
	pool      pool    // guarded by the chain's mu
}

// newSubBlocks returns the lanes of the chain's validators, sorted by key. A block has its sub-blocks in the same
// order.
func newSubBlocks(c *Chain) ([]*subBlock, error) {
	keys := slices.Clone(c.cfg.Validators)
	slices.SortFunc(keys, compareKeys)
	lanes := make([]*subBlock, len(keys))
	for i, key := range keys {
		lanes[i] = &subBlock{validator: key}
		var err error
		if lanes[i].server, err = newServer(c, lanes[i]); err != nil {
			return nil, err
		}
	}
	return lanes, nil
}

func compareKeys(a, b [32]byte) int { return bytes.Compare(a[:], b[:]) }

// checkValidators validates Config.Validators. Nonce keys must be able to distinguish all validators.
func checkValidators(fork Fork, keys [][32]byte) error {
	if fork != T3 && len(keys) > 0 {
		return fmt.Errorf("devchain: %d validators are given, but sub-block lanes ended with T4: omit them, or set Fork to T3", len(keys))
	}
	if len(keys) > maxValidators {
		return fmt.Errorf("devchain: %d validators are given: there must be at most %d, so that each sub-block fits a payment", len(keys), maxValidators)
	}
	seen := make(map[[validatorBytes]byte]bool)
	for _, key := range keys {
		short := [validatorBytes]byte(key[:])
		if seen[short] {
			return fmt.Errorf("devchain: two validators have keys that begin with 0x%x: nonce keys cannot distinguish them", short)
		}
		seen[short] = true
	}
	return nil
}

// isSubBlock reports whether a transaction belongs to a sub-block lane.
func (s *signedTx) isSubBlock() bool { return s.tx.NonceKey.Bytes32()[0] == subBlockPrefix }

// isTargetOf reports whether a sub-block transaction is addressed to this validator.
func (l *subBlock) isTargetOf(s *signedTx) bool {
	key := s.tx.NonceKey.Bytes32()
	return bytes.Equal(key[1:1+validatorBytes], l.validator[:validatorBytes])
}

// validatorLane returns the lane of a validator, or nil if the chain has no such validator.
func (c *Chain) validatorLane(key [32]byte) *subBlock {
	i, ok := slices.BinarySearchFunc(c.subBlocks, key, func(l *subBlock, key [32]byte) int { return compareKeys(l.validator, key) })
	if !ok {
		return nil
	}
	return c.subBlocks[i]
}

// ValidatorClient is like Client, but connects to a validator's node, which is the only endpoint that accepts
// transactions for its sub-block lane. It returns an error if key is not in Config.Validators. The caller must close
// the client.
func (c *Chain) ValidatorClient(key [32]byte) (*rpc.Client, error) {
	lane, err := c.requireLane(key)
	if err != nil {
		return nil, err
	}
	return rpc.DialInProc(lane.server.rpc), nil
}

// DialValidator is like Dial, but connects to a validator's node, as ValidatorClient does.
func (c *Chain) DialValidator(key [32]byte, opts tempo.Options) (*tempo.Chain, error) {
	lane, err := c.requireLane(key)
	if err != nil {
		return nil, err
	}
	return lane.server.dial(opts), nil
}

func (c *Chain) requireLane(key [32]byte) (*subBlock, error) {
	lane := c.validatorLane(key)
	if lane == nil {
		return nil, fmt.Errorf("devchain: 0x%x is not a validator of this chain: add it to Validators", key)
	}
	return lane, nil
}

// ValidatorPath returns the path under which Handler serves a validator's node.
func ValidatorPath(key [32]byte) string { return validatorPath + hex.EncodeToString(key[:]) }

const validatorPath = "/validator/"

// laneOf returns the lane of the validator whose key is given in hex, or nil.
func (c *Chain) laneOf(digits string) *subBlock {
	key, err := hex.DecodeString(digits)
	if err != nil || len(key) != 32 {
		return nil
	}
	return c.validatorLane([32]byte(key))
}

// checkSubBlockCapacity returns an error if a sub-block transaction was sent to the wrong node or its lane is full. The
// caller holds mu.
func (c *Chain) checkSubBlockCapacity(s *signedTx, at *subBlock) error {
	if at == nil || !at.isTargetOf(s) {
		return errTargetMismatch
	}
	stored := 0
	for _, lane := range c.subBlocks {
		stored += len(lane.pool.queue)
	}
	if len(at.pool.queue) >= maxSubBlock || stored >= maxSubBlocks {
		return fmt.Errorf("sub-block is full: %d transactions are pending at this validator and %d at all validators, try again after the next block", len(at.pool.queue), stored)
	}
	return nil
}

// pendingTxs holds the candidates for one block.
type pendingTxs struct {
	ordinary  []*signedTx
	subBlocks [][]*signedTx // by validator, in the order of Chain.subBlocks
}

// waiting returns a snapshot of the pending transactions. The caller holds mu.
func (c *Chain) waiting() pendingTxs {
	b := pendingTxs{ordinary: slices.Clone(c.pool.queue)}
	for _, lane := range c.subBlocks {
		b.subBlocks = append(b.subBlocks, slices.Clone(lane.pool.queue))
	}
	return b
}

// split sorts the transactions of a stored block into their lanes, for replay.
func (c *Chain) split(txs []*signedTx) (pendingTxs, error) {
	b := pendingTxs{subBlocks: make([][]*signedTx, len(c.subBlocks))}
	for _, s := range txs {
		if !s.isSubBlock() {
			b.ordinary = append(b.ordinary, s)
			continue
		}
		i := slices.IndexFunc(c.subBlocks, func(l *subBlock) bool { return l.isTargetOf(s) })
		if i < 0 {
			return pendingTxs{}, errTargetMismatch
		}
		b.subBlocks[i] = append(b.subBlocks[i], s)
	}
	return b, nil
}

package testnet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// faucetKey is the publicly known key of the first account of the mnemonic "test test test test test test test test
// test test test junk", which development chains fund.
var faucetKey = crypto.ToECDSAUnsafe(common.FromHex("ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"))

// faucet is the account of faucetKey.
var faucet = devchain.DevAccounts()[0]

const (
	// fundGas is the maximum gas of one transfer to a new account.
	fundGas = 1_000_000
	// fundPrice is twice the highest base fee that Tempo has charged.
	fundPrice = 2 * BaseFee
	// fundCalls is the number of transfers per transaction. Development chains have blocks of 30 million gas.
	fundCalls = 20
	// fundBlocks is the number of blocks within which the transfers must become final.
	fundBlocks = 8
	// fundPoll is the interval at which their finality is checked.
	fundPoll = 200 * time.Millisecond
)

// Grant is a transfer from the development account.
type Grant struct {
	Token, To common.Address
	Units     uint64
	Memo      common.Hash // zero for no memo
}

// funding is a signed transaction that sets up accounts.
type funding struct {
	tx76.Lane // used only by this transaction, so it executes once
	raw       []byte
}

// ErrNotFinal means that transfers were sent but were not finalized in time.
var ErrNotFinal = errors.New("the transfers were not finalized in time")

// Fund transfers money from the chain's first development account, and waits until the transfers are final at every
// node, because validators read finalized state. It is idempotent: repeated calls with the same grants transfer
// nothing.
func (n *Nodes) Fund(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := n.send(ctx, f, grants, "")
	if err != nil {
		return fmt.Errorf("funding accounts: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, fundBlocks*time.Duration(f.Chain.BlockTimeSeconds)*time.Second)
	defer cancel()
	return n.awaitFunded(limited, f, fundings)
}

// FundAgain is like Fund, but transfers the grants on every call, and waits until ctx ends.
func (n *Nodes) FundAgain(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := n.send(ctx, f, grants, rand.Text())
	if err != nil {
		return fmt.Errorf("funding accounts: %w", err)
	}
	return n.awaitFunded(ctx, f, fundings)
}

// send sends the transactions for grants to the first node, unless it has executed them. The same grants and salt give
// the same transactions.
func (n *Nodes) send(ctx context.Context, f *netfile.File, grants []Grant, salt string) ([]funding, error) {
	fundings, err := newFundings(f, grants, salt)
	if err != nil {
		return nil, err
	}
	return fundings, n.submit(ctx, f, fundings, func() error { return n.checkFaucet(ctx, fundings[0].NonceKey, grants) })
}

// submit sends transactions to the first node, unless it has executed them. It calls check before sending.
func (n *Nodes) submit(ctx context.Context, f *netfile.File, fundings []funding, check func() error) error {
	done, _, err := n.funded(ctx, n.nodes[0], f, fundings)
	if done || err != nil && !errors.Is(err, tempo.ErrUnavailable) { // ErrUnavailable means that no block is final yet
		return err
	}
	if err := check(); err != nil {
		return err
	}
	for _, signed := range fundings {
		if _, err := n.nodes[0].Send(ctx, signed.raw); err != nil && !errors.Is(err, tempo.ErrCheckNonce) {
			return fmt.Errorf("from the development account %s: %w", faucet, err)
		}
	}
	return nil
}

// finalityHint names the flag that makes a development node finalize quickly.
func finalityHint(chainID uint64) string {
	if chainID == devnode.ChainID {
		return "Tempo's node requires --dev.finality-depth 1"
	}
	return "anvil requires --slots-in-an-epoch 1"
}

// ErrBegunAnew means that the chain was reset after the accounts were funded.
var ErrBegunAnew = errors.New("the chain was reset after the accounts were funded")

// CheckFunded returns [ErrBegunAnew] if the first node has not executed the transactions of [Nodes.Fund].
func (n *Nodes) CheckFunded(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := newFundings(f, grants, "")
	if err != nil {
		return err
	}
	lanes := make([]tx76.Lane, len(fundings))
	for i, signed := range fundings {
		lanes[i] = signed.Lane
	}
	head, err := n.nodes[0].Header(ctx, tempo.Latest)
	if err != nil {
		return fmt.Errorf("node at %s: %w", n.hosts[0], err)
	}
	nonces, err := n.nodes[0].NoncesAt(ctx, head.Number, head.Hash, lanes)
	if err != nil {
		return fmt.Errorf("node at %s: %w", n.hosts[0], err)
	}
	if slices.Contains(nonces, 0) {
		return fmt.Errorf("node at %s: %w", n.hosts[0], ErrBegunAnew)
	}
	return nil
}

func newFundings(f *netfile.File, grants []Grant, salt string) ([]funding, error) {
	var fundings []funding
	for some := range slices.Chunk(grants, fundCalls) {
		signed, err := newFunding(f, some, salt)
		if err != nil {
			return nil, err
		}
		fundings = append(fundings, signed)
	}
	return fundings, nil
}

func newFunding(f *netfile.File, grants []Grant, salt string) (funding, error) {
	feeToken := common.Address(f.Fees.FeeToken)
	tx := &tx76.Transaction{ChainID: f.Chain.ID, MaxFeePerGas: *uint256.NewInt(fundPrice), Gas: uint64(len(grants)) * fundGas, FeeToken: &feeToken}
	for _, g := range grants {
		input := tempo.EncodeTransfer(g.To, uint256.NewInt(g.Units))
		if g.Memo != (common.Hash{}) {
			input = tempo.EncodeTransferWithMemo(g.To, uint256.NewInt(g.Units), g.Memo)
		}
		tx.Calls = append(tx.Calls, tx76.Call{To: &g.Token, Input: input})
	}
	tx.NonceKey = uniqueNonceKey("allegro/testnet/fund"+salt, tx.Calls)
	var err error
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), faucetKey); err != nil {
		return funding{}, err
	}
	return funding{tx76.Lane{Owner: faucet, NonceKey: tx.NonceKey}, tx.Encode()}, nil
}

// uniqueNonceKey derives a nonce key from a salt and calls, so that at nonce 0 the calls execute only once.
func uniqueNonceKey(salt string, calls []tx76.Call) (key uint256.Int) {
	preimage := []byte(salt)
	for _, call := range calls {
		if call.To != nil {
			preimage = append(preimage, call.To[:]...)
		}
		preimage = append(preimage, call.Input...)
	}
	hash := crypto.Keccak256Hash(preimage)
	hash[0] = 0 // avoid the prefix of sub-block lanes
	return *key.SetBytes32(hash[:])
}

// checkFaucet checks that the development account can afford the grants.
func (n *Nodes) checkFaucet(ctx context.Context, nonceKey uint256.Int, grants []Grant) error {
	need := make(map[common.Address]*uint256.Int)
	for _, g := range grants {
		if need[g.Token] == nil {
			need[g.Token] = new(uint256.Int)
		}
		need[g.Token].AddUint64(need[g.Token], g.Units)
	}
	head, err := n.nodes[0].Header(ctx, tempo.Latest)
	if err != nil {
		return err
	}
	for token, units := range need {
		account, err := n.nodes[0].Account(ctx, head, token, faucet, nonceKey)
		if err != nil {
			return err
		}
		if account.Nonce > 0 {
			return nil // it has already paid, in a block that is not final yet
		}
		if account.Balance.Lt(units) {
			return fmt.Errorf("the development account %s holds %s units of token %s on chain %d, but the accounts need %s: "+
				"fund it, for example with tempo_fundAddress, or use a development chain", faucet, account.Balance.Dec(), token, n.ChainID, units.Dec())
		}
	}
	return nil
}

// funded reports whether a node's finalized block has executed the transactions, and returns that block.
func (n *Nodes) funded(ctx context.Context, node *tempo.Chain, f *netfile.File, fundings []funding) (done bool, final tempo.Header, err error) {
	if final, err = node.Header(ctx, tempo.Tag(f.Chain.Finality)); err != nil {
		return false, final, err
	}
	for _, signed := range fundings {
		account, err := node.Account(ctx, final, FeeToken, signed.Owner, signed.NonceKey)
		switch {
		case err != nil:
			return false, final, err
		case account.Nonce == 0:
			return false, final, nil
		case !account.Last.Success:
			return false, final, fmt.Errorf("transaction %s of the development account %s reverted: does a token forbid transfers to new accounts?", account.Last.TxHash, signed.Owner)
		}
	}
	return true, final, nil
}

// awaitFunded waits until the transactions are final at every node.
func (n *Nodes) awaitFunded(ctx context.Context, f *netfile.File, fundings []funding) error {
	for i, node := range n.nodes {
		if err := n.awaitFundedAt(ctx, node, f, fundings); err != nil {
			return fmt.Errorf("funding accounts: node at %s: %w", n.hosts[i], err)
		}
	}
	return nil
}

// awaitFundedAt waits until the transactions are final at a node.
func (n *Nodes) awaitFundedAt(ctx context.Context, node *tempo.Chain, f *netfile.File, fundings []funding) error {
	ticker := time.NewTicker(fundPoll)
	defer ticker.Stop()
	for {
		done, final, err := n.funded(ctx, node, f, fundings)
		if done {
			return nil
		}
		// A call can report the deadline before ctx does.
		late := errors.Is(err, context.DeadlineExceeded)
		if err != nil && ctx.Err() == nil && !late && !errors.Is(err, tempo.ErrUnavailable) && !errors.Is(err, tempo.ErrUnreachable) {
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			if err != nil && !late {
				return fmt.Errorf("%w: %w", ErrNotFinal, err)
			}
			return fmt.Errorf("%w (the finalized block is %d): check that the chain finalizes; %s", ErrNotFinal, final.Number, finalityHint(n.ChainID))
		}
	}
}

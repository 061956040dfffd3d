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

// faucetKey is the key of the first account of the mnemonic "test test test test test
// test test test test test test junk", which development chains fund. Everybody has it.
var faucetKey = crypto.ToECDSAUnsafe(common.FromHex("ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"))

// faucet is the account of faucetKey.
var faucet = devchain.DevAccounts()[0]

const (
	// fundGas is what one transfer to a new account costs at most, in gas.
	fundGas = 1_000_000
	// fundPrice is twice what Tempo has ever charged at least.
	fundPrice = 2 * BaseFee
	// fundCalls is how many transfers one transaction makes: development chains have
	// blocks of 30 million gas.
	fundCalls = 20
	// fundBlocks is how many blocks the transfers of a new network get to become final.
	fundBlocks = 8
	// fundPoll is how often the chain is asked whether they are.
	fundPoll = 200 * time.Millisecond
)

// Grant is what an account gets from the development account.
type Grant struct {
	Token, To common.Address
	Units     uint64
	Memo      common.Hash // zeros: none
}

// funding is a transaction that gives accounts what they start with.
type funding struct {
	tx76.Lane // of this transaction alone: it executes once
	raw       []byte
}

// ErrNotFinal means that transfers were sent, and that no final block had them in time.
var ErrNotFinal = errors.New("the transfers were not finalized in time")

// Fund gives accounts money from the chain's first development account and returns when
// a block that counts as final has it on every node: validators read there. The same
// grants are made once, however often Fund is called.
func (n *Nodes) Fund(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := n.send(ctx, f, grants, "")
	if err != nil {
		return fmt.Errorf("funding accounts: %w", err)
	}
	limited, cancel := context.WithTimeout(ctx, fundBlocks*time.Duration(f.Chain.BlockTimeSeconds)*time.Second)
	defer cancel()
	return n.awaitFunded(limited, f, fundings)
}

// FundAgain is Fund for grants that are made at each call. It waits as long as ctx lets it.
func (n *Nodes) FundAgain(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := n.send(ctx, f, grants, rand.Text())
	if err != nil {
		return fmt.Errorf("funding accounts: %w", err)
	}
	return n.awaitFunded(ctx, f, fundings)
}

// send hands the first node the transactions that make grants, unless it has executed them. The
// same grants for the same occasion are the same transactions.
func (n *Nodes) send(ctx context.Context, f *netfile.File, grants []Grant, occasion string) ([]funding, error) {
	fundings, err := newFundings(f, grants, occasion)
	if err != nil {
		return nil, err
	}
	return fundings, n.submit(ctx, f, fundings, func() error { return n.checkFaucet(ctx, fundings[0].NonceKey, grants) })
}

// submit hands transactions to the first node, unless it has executed them. check says before whether they can be.
func (n *Nodes) submit(ctx context.Context, f *netfile.File, fundings []funding, check func() error) error {
	done, _, err := n.funded(ctx, n.nodes[0], f, fundings)
	if done || err != nil && !errors.Is(err, tempo.ErrUnavailable) { // that is: nothing is final yet
		return err
	}
	if err := check(); err != nil {
		return err
	}
	for _, made := range fundings {
		if _, err := n.nodes[0].Send(ctx, made.raw); err != nil && !errors.Is(err, tempo.ErrCheckNonce) {
			return fmt.Errorf("from the development account %s: %w", faucet, err)
		}
	}
	return nil
}

// finalityHint says how a development node is told to finalize soon.
func finalityHint(chainID uint64) string {
	if chainID == devnode.ChainID {
		return "Tempo's node requires --dev.finality-depth 1"
	}
	return "anvil requires --slots-in-an-epoch 1"
}

// ErrBegunAnew means that a chain has forgotten what gave accounts their money.
var ErrBegunAnew = errors.New("the chain was reset after the accounts were funded")

// CheckFunded returns [ErrBegunAnew] if the first node does not know of the transactions by which [Nodes.Fund]
// made grants.
func (n *Nodes) CheckFunded(ctx context.Context, f *netfile.File, grants []Grant) error {
	fundings, err := newFundings(f, grants, "")
	if err != nil {
		return err
	}
	lanes := make([]tx76.Lane, len(fundings))
	for i, made := range fundings {
		lanes[i] = made.Lane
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

// newFundings makes the transactions that make grants.
func newFundings(f *netfile.File, grants []Grant, occasion string) ([]funding, error) {
	var fundings []funding
	for some := range slices.Chunk(grants, fundCalls) {
		made, err := newFunding(f, some, occasion)
		if err != nil {
			return nil, err
		}
		fundings = append(fundings, made)
	}
	return fundings, nil
}

// newFunding makes a transaction that makes some grants.
func newFunding(f *netfile.File, grants []Grant, occasion string) (funding, error) {
	feeToken := common.Address(f.Fees.FeeToken)
	tx := &tx76.Transaction{ChainID: f.Chain.ID, MaxFeePerGas: *uint256.NewInt(fundPrice), Gas: uint64(len(grants)) * fundGas, FeeToken: &feeToken}
	for _, g := range grants {
		input := tempo.EncodeTransfer(g.To, uint256.NewInt(g.Units))
		if g.Memo != (common.Hash{}) {
			input = tempo.EncodeTransferWithMemo(g.To, uint256.NewInt(g.Units), g.Memo)
		}
		tx.Calls = append(tx.Calls, tx76.Call{To: &g.Token, Input: input})
	}
	tx.NonceKey = onceFor("allegro/testnet/fund"+occasion, tx.Calls)
	var err error
	if tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), faucetKey); err != nil {
		return funding{}, err
	}
	return funding{tx76.Lane{Owner: faucet, NonceKey: tx.NonceKey}, tx.Encode()}, nil
}

// onceFor is the nonce key of a transaction that makes certain calls: at nonce 0 they are made once.
func onceFor(occasion string, calls []tx76.Call) (key uint256.Int) {
	preimage := []byte(occasion)
	for _, call := range calls {
		if call.To != nil {
			preimage = append(preimage, call.To[:]...)
		}
		preimage = append(preimage, call.Input...)
	}
	hash := crypto.Keccak256Hash(preimage)
	hash[0] = 0 // no key of a sub-block lane
	return *key.SetBytes32(hash[:])
}

// checkFaucet tells whether the development account has what is granted.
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
			return nil // it has paid, in a block that is not final yet
		}
		if account.Balance.Lt(units) {
			return fmt.Errorf("the development account %s holds %s units of token %s on chain %d, but the accounts need %s: "+
				"fund it, for example with tempo_fundAddress, or use a development chain", faucet, account.Balance.Dec(), token, n.ChainID, units.Dec())
		}
	}
	return nil
}

// funded reports whether a final block of a node has executed the transactions, and
// which block was looked at.
func (n *Nodes) funded(ctx context.Context, node *tempo.Chain, f *netfile.File, fundings []funding) (done bool, final tempo.Header, err error) {
	if final, err = node.Header(ctx, tempo.Tag(f.Chain.Finality)); err != nil {
		return false, final, err
	}
	for _, made := range fundings {
		account, err := node.Account(ctx, final, FeeToken, made.Owner, made.NonceKey)
		switch {
		case err != nil:
			return false, final, err
		case account.Nonce == 0:
			return false, final, nil
		case !account.Last.Success:
			return false, final, fmt.Errorf("transaction %s of the development account %s reverted: does a token forbid transfers to new accounts?", account.Last.TxHash, made.Owner)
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
		// A call that runs into the end of ctx can end before ctx does.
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

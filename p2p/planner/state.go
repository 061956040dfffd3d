package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	log "github.com/ipfs/go-log/v2"
)

// Chain reads the state that decisions need from the peer's own chain node, at the block with the given number and
// hash. Its methods are never called concurrently. In a vault network it must also implement [ExitReader], and should
// implement [replica.BalanceReader], which may be called concurrently, for [Planner.Balance].
type Chain interface {
	// AccountAt reads a lane's balance, its next nonce, and the outcome of the previous nonce, which is nil at nonce 0.
	AccountAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address, nonceKey uint256.Int) (balance uint256.Int, nonce uint64, last *tx76.Outcome, err error)
	// RefusalAt returns why the token or the payee forbids a transfer, or nil if it is allowed.
	RefusalAt(ctx context.Context, number uint64, hash common.Hash, token, from, to common.Address) (refusal, err error)
}

var logger = log.Logger("allegro/replica")

// ExitReader is the capability that a [Chain] must also have if the network's money is in a vault.
type ExitReader interface {
	// ExitingAt reports whether the owner has asked to withdraw its whole balance of the token from the vault.
	ExitingAt(ctx context.Context, number uint64, hash common.Hash, token, owner common.Address) (bool, error)
}

// noExits is the ExitReader of ordinary accounts. If err is set, it stands in for a reader that the chain lacks.
type noExits struct{ err error }

// ExitingAt implements [ExitReader].
func (n noExits) ExitingAt(context.Context, uint64, common.Hash, common.Address, common.Address) (bool, error) {
	return false, n.err
}

// selectReaders resolves the capabilities of the chain that the kind of network uses.
func (p *Planner) selectReaders() {
	p.exits = noExits{}
	if p.cfg.Rules.LaneKind() != fastpay.VaultLane {
		return
	}
	var ok bool
	if p.outside.chain, ok = p.cfg.Chain.(replica.BalanceReader); !ok {
		logger.Warn("Config.Chain lacks the method BalanceAt of replica.BalanceReader: balances omit the amount outside the vault")
	}
	if p.exits, ok = p.cfg.Chain.(ExitReader); !ok {
		p.exits = noExits{fmt.Errorf("a vault network requires a chain with the method ExitingAt (planner.ExitReader), which %T lacks", p.cfg.Chain)}
	}
}

// Err returns an error that names the missing method if the configured chain lacks a capability that the network
// requires. In that case every attempt to plan a payment fails with the same error.
func (p *Planner) Err() error {
	missing, _ := p.exits.(noExits)
	return missing.err
}

// withState runs decide under the replica's lock. Whenever the snapshot lacks state, it reads that from the node and
// runs decide again. Credits that arrive meanwhile are left to the next call.
func (t *Turn) withState(ctx context.Context, decide func(*fastpay.Ledger) error) error {
	asOf := t.asOf
	for read := 0; ; {
		var err error
		t.planner.cfg.Replica.Read(func(b *fastpay.Board) {
			asOf = min(asOf, b.Version())
			err = decide(t.ledger().AsOf(asOf))
		})
		need, ok := errors.AsType[*fastpay.NeedError](err)
		if !ok {
			return err
		}
		// A decision that needs more than a snapshot can hold would loop forever.
		if read += max(len(need.Lanes), len(need.Transfers)); read > fastpay.MaxSnapshot {
			return fmt.Errorf("%w: more than %d lanes would have to be read: wait until incoming payments are executed", fastpay.TemporaryUnavailable, fastpay.MaxSnapshot)
		}
		if err := t.fill(ctx, need); err != nil {
			return unreadable(t.Block(), err)
		}
		if tips := t.planner.complete(need.Lanes); len(tips) > 0 {
			s := t.searchFor(tips, asOf)
			if t.yields {
				return s
			}
			if err := t.planner.tips.search(ctx, s); err != nil {
				return unreadable(t.Block(), err)
			}
			t.planner.complete(need.Lanes)
		}
	}
}

// unreadable wraps the error of a read at a block.
func unreadable(at fastpay.Block, err error) error {
	return fmt.Errorf("%w: reading the chain node at block %d: %w", fastpay.TemporaryUnavailable, at.Number, err)
}

// hasRead reports whether a lane has been read at the pinned block, with or without its tip. The caller holds the turn.
func (p *Planner) hasRead(lane fastpay.Lane) bool {
	_, whole := p.snap.Account(lane.ID())
	_, partial := p.partial[lane]
	return whole || partial
}

// setAccount stores an account that was read at the pinned block. The caller holds the turn.
func (p *Planner) setAccount(lane fastpay.Lane, a fastpay.Account) {
	if p.tips.searcher == nil || a.Tip != (common.Hash{}) {
		p.snap.SetAccount(lane, a)
		return
	}
	if len(p.partial) >= fastpay.MaxSnapshot {
		clear(p.partial)
	}
	p.partial[lane] = a
}

// fill reads the missing state, and that of expected orders.
func (t *Turn) fill(ctx context.Context, need *fastpay.NeedError) error {
	need = &fastpay.NeedError{Lanes: slices.DeleteFunc(slices.Clone(need.Lanes), t.planner.hasRead), Transfers: need.Transfers}
	if len(need.Lanes)+len(need.Transfers) == 0 {
		return nil
	}
	all, orders := t.readAhead(need)
	err := t.read(ctx, all)
	if err != nil && len(orders) > 0 && ctx.Err() == nil {
		// The unreadable state of one caller must not fail the others, or slow down each of their reads.
		t.planner.expected.remove(orders...)
		return t.read(ctx, need)
	}
	return err
}

// read reads state at the pinned block.
func (t *Turn) read(ctx context.Context, need *fastpay.NeedError) error {
	p := t.planner
	accounts, refusals, err := p.state.Read(ctx, p.snap.Block(), t.committee, need.Lanes, need.Transfers)
	if err != nil {
		return err
	}
	for i, lane := range need.Lanes {
		p.setAccount(lane, accounts[i])
		p.cfg.Replica.Read(func(*fastpay.Board) { p.forgetBelow(lane.ID(), accounts[i].Nonce) })
	}
	for i, transfer := range need.Transfers {
		p.snap.SetPolicy(transfer, refusals[i])
	}
	return nil
}

// StateReader reads the same state as a [Chain], for any number of lanes and transfers at once.
type StateReader interface {
	// Read returns the account of each lane of a committee's network, and why each transfer is forbidden, or nil if it is
	// allowed. It is never called concurrently.
	Read(ctx context.Context, at fastpay.Block, c *fastpay.Committee, lanes []fastpay.Lane, transfers []fastpay.Transfer) (accounts []fastpay.Account, refusals []error, err error)
}

// oneByOne implements [StateReader] with separate requests for each lane and transfer.
type oneByOne struct {
	chain Chain
	exits ExitReader
}

// Read implements [StateReader].
func (r oneByOne) Read(ctx context.Context, at fastpay.Block, c *fastpay.Committee, lanes []fastpay.Lane, transfers []fastpay.Transfer) (accounts []fastpay.Account, refusals []error, err error) {
	if accounts, err = r.accounts(ctx, at, c, lanes); err == nil {
		refusals, err = r.refusals(ctx, at, transfers)
	}
	return accounts, refusals, err
}

func (r oneByOne) accounts(ctx context.Context, at fastpay.Block, c *fastpay.Committee, lanes []fastpay.Lane) ([]fastpay.Account, error) {
	accounts := make([]fastpay.Account, len(lanes))
	for i, lane := range lanes {
		balance, nonce, last, err := r.chain.AccountAt(ctx, at.Number, at.Hash, lane.Asset, lane.Sender, lane.NonceKey(c))
		if err != nil {
			return nil, err
		}
		if accounts[i], err = fastpay.NewAccount(lane, balance, nonce, last); err != nil {
			return nil, err
		}
		if accounts[i].Exiting, err = r.exits.ExitingAt(ctx, at.Number, at.Hash, lane.Asset, lane.Sender); err != nil {
			return nil, err
		}
	}
	return accounts, nil
}

func (r oneByOne) refusals(ctx context.Context, at fastpay.Block, transfers []fastpay.Transfer) (_ []error, err error) {
	refusals := make([]error, len(transfers))
	for i, t := range transfers {
		if refusals[i], err = r.chain.RefusalAt(ctx, at.Number, at.Hash, t.Asset, t.Sender, t.Recipient); err != nil {
			return nil, err
		}
	}
	return refusals, nil
}

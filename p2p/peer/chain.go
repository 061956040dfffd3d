package peer

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// ErrWrongChain means that the node's chain is not the network's, or not the one that
// the database has evidence of.
var ErrWrongChain = errors.New("the chain node follows another chain: correct chain.rpc and chain.backups, or use a new home directory")

// chainRetry is the pause before a node that does not answer is asked again.
const chainRetry = time.Second

// Follower is a follower that looks first whether the node follows the network's chain, and the
// one that the database is of. Until the node answers it reports nothing.
type Follower struct {
	*tempo.Follower
	peer *Peer
	// uncertified is set if the node repeats what another one calls final.
	uncertified atomic.Bool
	// prunes is set if the node lacked old receipts when this run began.
	prunes atomic.Bool
}

// follow makes the follower.
func (p *Peer) newFollower() (*Follower, error) {
	cfg := tempo.FollowerConfig{
		Finality: tempo.Tag(p.File.Chain.Finality), Jitter: p.Jitter("chain"),
		Scope: tempo.Readers, NonceKeys: p.Rules.NonceKeys, Holds: p.holds,
	}
	for _, a := range p.File.Assets {
		cfg.Tokens = append(cfg.Tokens, common.Address(a.Address))
	}
	heads, err := tempo.NewFollower(p.Chain, cfg)
	return &Follower{Follower: heads, peer: p}, err
}

// holds reports whether the role that runs holds payments of a lane.
func (p *Peer) holds(lane tx76.Lane) (held bool) {
	if p.role == nil {
		return true // nobody knows yet
	}
	p.role.Replica().Read(func(b *fastpay.Board) { held = b.Holds(lane) })
	return held
}

// Run calls handle with what the node shows until ctx ends or handle fails.
func (f *Follower) Run(ctx context.Context, handle func(tempo.Update) error) error {
	for first := true; ; first = false {
		err := f.check(ctx)
		if err == nil {
			break
		}
		if errors.Is(err, ErrWrongChain) || errors.Is(err, ErrWrongVault) || errors.Is(err, replica.ErrStoreFailed) || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if first {
			logger.Errorw("waiting for the chain node, which is not responding", "node", f.host(), "error", err)
		}
		if err := wake.Sleep(ctx, chainRetry); err != nil {
			return err
		}
	}
	if prunes, err := Prunes(ctx, f.peer.Chain); err != nil {
		logger.Warnw("cannot determine whether the chain node prunes its receipts", "node", f.host(), "error", err)
	} else {
		f.prunes.Store(prunes)
	}
	return f.Follower.Run(ctx, handle)
}

// Prunes tells whether a chain's node lacks the receipts of [health.HistoryBlocks] ago.
func Prunes(ctx context.Context, chain *tempo.Chain) (bool, error) {
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return false, err
	}
	keeps, err := chain.KeepsReceipts(ctx, head.Number-min(head.Number, health.HistoryBlocks))
	return !keeps, err
}

// Advance brings what a role knows up to date with what its node shows.
func Advance(r *replica.Replica, u tempo.Update) {
	r.Advance(fastpay.ChainView{
		Latest: fastpay.Block(u.Latest), Finalized: fastpay.Block(u.Finalized),
		Outcomes: u.Outcomes, Reverted: u.Reverted,
	}, u.LatestSeen)
}

// where is the node in use, for people.
func (f *Follower) host() string {
	host, _ := f.peer.Chain.Node()
	return host
}

// check compares the node's chain with the network file and the store. A store without a
// chain is given this one.
func (f *Follower) check(ctx context.Context) error {
	p := f.peer
	id, err := p.Chain.ChainID(ctx)
	if err != nil {
		return err
	}
	if want := p.Rules.ChainID(); id != want {
		return fmt.Errorf("%w: chain %d is at %s, network.toml is for chain %d", ErrWrongChain, id, f.host(), want)
	}
	if err := CheckVault(ctx, p.Chain, p.Rules, uint64(p.Now().Unix())); err != nil {
		return err
	}
	if p.File.Chain.Public() {
		certified, err := p.Chain.Certified(ctx)
		if err != nil {
			return err
		}
		f.uncertified.Store(!certified)
	}
	genesis, err := p.Chain.HeaderByNumber(ctx, 0)
	if err != nil {
		return err
	}
	known, err := p.Store.Get([]byte{storekey.PeerGenesis})
	if err != nil {
		return err
	}
	if known == nil {
		w := p.Store.NewWrite()
		if err := w.Set([]byte{storekey.PeerGenesis}, genesis.Hash[:]); err != nil {
			return err
		}
		return p.Store.Commit(w, true)
	}
	if common.BytesToHash(known) != genesis.Hash {
		return fmt.Errorf("%w: genesis at %s is %s, this home directory belongs to genesis %s", ErrWrongChain, f.host(), genesis.Hash, common.BytesToHash(known))
	}
	return nil
}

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

// ErrWrongChain means that the chain node follows a different chain than the network file or the database specifies.
var ErrWrongChain = errors.New("the chain node follows another chain: correct chain.rpc and chain.backups, or use a new home directory")

// chainRetry is the pause between attempts to reach the chain node.
const chainRetry = time.Second

// Follower is a [tempo.Follower] that first checks the chain node against the network file and the database. It reports
// nothing until the node responds.
type Follower struct {
	*tempo.Follower
	peer *Peer
	// uncertified is set if the node trusts another node for finality.
	uncertified atomic.Bool
	// prunes is set if the node lacked old receipts at startup.
	prunes atomic.Bool
}

// outflowWait is how long a reverted payment may delay a block, about Tempo's block time. The replica runs longer searches.
const outflowWait = 500 * time.Millisecond

// maxPollBackoff is the longest pause between two polls of a node that fails. A healthy node is polled four times as often.
const maxPollBackoff = 2 * time.Second

func (p *Peer) newFollower() (*Follower, error) {
	cfg := tempo.FollowerConfig{
		Finality: tempo.Tag(p.File.Chain.Finality), Jitter: p.Jitter("chain"),
		Scope: tempo.Readers, NonceKeys: p.Rules.NonceKeys, Holds: p.holds, OutflowWait: outflowWait, MaxBackoff: maxPollBackoff,
	}
	for _, a := range p.File.Assets {
		cfg.Tokens = append(cfg.Tokens, common.Address(a.Address))
	}
	heads, err := tempo.NewFollower(p.Chain, cfg)
	return &Follower{Follower: heads, peer: p}, err
}

// holds reports whether the running role holds payments of a lane.
func (p *Peer) holds(lane tx76.Lane) (held bool) {
	if p.role == nil {
		return true // no role is running yet
	}
	p.role.Replica().Read(func(b *fastpay.Board) { held = b.Holds(lane) })
	return held
}

// Run calls handle with each update from the chain node until ctx ends or handle fails.
func (f *Follower) Run(ctx context.Context, handle func(tempo.Update) error) error {
	if err := f.peer.recovery.await(ctx); err != nil {
		return err
	}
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

// Prunes reports whether a chain node lacks the receipts from [health.HistoryBlocks] blocks ago.
func Prunes(ctx context.Context, chain *tempo.Chain) (bool, error) {
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return false, err
	}
	keeps, err := chain.KeepsReceipts(ctx, head.Number-min(head.Number, health.HistoryBlocks))
	return !keeps, err
}

// Advance applies an update from the chain node to a replica.
func Advance(r *replica.Replica, u tempo.Update) {
	r.Advance(fastpay.ChainView{
		Latest: fastpay.Block(u.Latest), Finalized: fastpay.Block(u.Finalized),
		Outcomes: u.Outcomes, Reverted: u.Reverted, Senders: u.Senders,
	}, u.LatestSeen)
}

// host returns the host of the chain node in use, for messages.
func (f *Follower) host() string {
	host, _ := f.peer.Chain.Node()
	return host
}

// check compares the node's chain with the network file and the store. On first use it stores the chain's genesis hash.
func (f *Follower) check(ctx context.Context) error {
	p := f.peer
	id, err := p.Chain.ChainID(ctx)
	if err != nil {
		return err
	}
	if want := p.Rules.ChainID(); id != want {
		return fmt.Errorf("%w: chain %d is at %s, network.toml is for chain %d", ErrWrongChain, id, f.host(), want)
	}
	if err := CheckVault(ctx, p.Chain, p.Rules, uint64(p.Wall().Unix())); err != nil {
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
	key := []byte{storekey.PeerGenesis}
	known, err := p.Store.Get(key)
	if err != nil {
		return err
	}
	if known == nil {
		return p.Store.Put(map[string][]byte{string(key): genesis.Hash[:]}, true)
	}
	if common.BytesToHash(known) != genesis.Hash {
		return fmt.Errorf("%w: genesis at %s is %s, this home directory belongs to genesis %s", ErrWrongChain, f.host(), genesis.Hash, common.BytesToHash(known))
	}
	return nil
}

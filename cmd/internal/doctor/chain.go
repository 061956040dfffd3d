package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
)

const (
	// headWaitBlocks is how many block times to wait for the next block.
	headWaitBlocks   = 2
	headPollInterval = 100 * time.Millisecond
)

// ChainState is the state of a stopped peer's chain node.
type ChainState struct {
	Node       string
	Err        error // why the node could not be queried
	ID, WantID uint64
	// Head is the latest block. HeadSeen is when it arrived, or zero if no block arrived during the check.
	Head      tempo.Header
	HeadSeen  time.Time
	Newest    []health.Block // recent blocks, to measure the block time
	Finalized tempo.Header
	// Uncertified is set if the node takes finality from its upstream node without verifying it.
	Uncertified bool
	NoFinal     error // why there is no finalized block
	Prunes      bool  // the node has pruned receipts that a peer may need
	Now         time.Time
	BlockTime   time.Duration
	MinSettle   time.Duration // from the network file
}

func (e *examination) measureChain(file *netfile.File) ChainState {
	s := ChainState{
		WantID: file.Chain.ID, BlockTime: time.Duration(file.Chain.BlockTimeSeconds) * time.Second,
		MinSettle: time.Duration(file.Limits.MinSettleSeconds) * time.Second,
	}
	s.Err = s.queryNode(e.ctx, e.home.Config().Chain.RPC, file.Chain, e.Now)
	s.Now = e.Now()
	return s
}

// queryNode fills s from the node at url, waiting briefly for the next block.
func (s *ChainState) queryNode(ctx context.Context, url string, of netfile.Chain, now func() time.Time) error {
	chain, err := tempo.Dial(ctx, url, tempo.Options{})
	if err != nil {
		return err
	}
	defer chain.Close()
	s.Node, _ = chain.Node()
	if s.ID, err = chain.ChainID(ctx); err != nil {
		return err
	}
	if s.Head, err = chain.Header(ctx, tempo.Latest); err != nil {
		return err
	}
	for start := time.Now(); time.Since(start) < headWaitBlocks*s.BlockTime && s.HeadSeen.IsZero(); {
		if err := wake.Sleep(ctx, headPollInterval); err != nil {
			return err
		}
		next, err := chain.Header(ctx, tempo.Latest)
		if err != nil {
			return err
		}
		if next.Number > s.Head.Number {
			s.Head, s.HeadSeen = next, now()
		}
	}
	newest, err := chain.HeadersUpTo(ctx, s.Head.Number, health.BlocksOfPace)
	if err != nil {
		return err
	}
	for _, h := range newest {
		s.Newest = append(s.Newest, blockOf(h))
	}
	if of.Public() {
		certified, err := chain.Certified(ctx)
		s.Uncertified = err == nil && !certified
	}
	s.Finalized, s.NoFinal = chain.Header(ctx, tempo.Tag(of.Finality))
	s.Prunes, err = peer.Prunes(ctx, chain)
	return err
}

func blockOf(h tempo.Header) health.Block { return health.Block{Number: h.Number, Time: h.Time} }

// Chain evaluates the chain node.
func Chain(s ChainState) []Finding {
	const check = "chain"
	if s.Err != nil {
		return []Finding{fromHealth(check, health.NoBlock(s.Node, fmt.Sprintf("does not respond: %v", s.Err)))}
	}
	if s.ID != s.WantID {
		return []Finding{bad(Red, check, "set chain.rpc to a node on the network's chain", "the node at %s is on chain %d, but network.toml is for chain %d", s.Node, s.ID, s.WantID)}
	}
	seen := s.HeadSeen
	if seen.IsZero() { // no block arrived, so use the head's timestamp
		seen = timeOf(s.Head.Time)
	}
	out := []Finding{
		fromHealth(check, health.Head(s.Node, blockOf(s.Head), s.Now.Sub(seen), s.BlockTime)),
		fromHealth("block-time", health.BlockTime(s.Newest, s.BlockTime, health.OK)),
	}
	if s.Prunes {
		out = append(out, fromHealth("history", health.History(s.Node, true, 0)))
	}
	if s.NoFinal != nil {
		return append(out, fromHealth("finality", health.NoBlock(s.Node, fmt.Sprintf("reports no finalized block: %v", s.NoFinal))))
	}
	finality := health.Finality(blockOf(s.Head), blockOf(s.Finalized), s.MinSettle, health.OK)
	if s.Uncertified && finality.Severity == health.OK {
		finality = health.Uncertified(s.Node)
	}
	return append(out, fromHealth("finality", finality))
}

// BackupState is the state of one node in chain.backups.
type BackupState struct {
	Node       string
	Err        error
	ID, WantID uint64
}

// measureBackups queries each backup node separately.
func (e *examination) measureBackups(file *netfile.File) (out []BackupState) {
	for _, url := range e.home.Config().Chain.Backups {
		s := BackupState{WantID: file.Chain.ID}
		chain, err := tempo.Dial(e.ctx, url, tempo.Options{})
		if err != nil {
			s.Err = err // an invalid URL, which the config check also reports
		} else {
			s.Node, _ = chain.Node()
			s.ID, s.Err = chain.ChainID(e.ctx)
			chain.Close()
		}
		out = append(out, s)
	}
	return out
}

// Backups evaluates the backup nodes.
func Backups(all []BackupState) []Finding {
	const check = "backup"
	var out []Finding
	for _, s := range all {
		switch {
		case s.Err != nil:
			out = append(out, bad(Yellow, check, "check that node, or remove it from chain.backups", "backup node %s does not respond: %v", s.Node, s.Err))
		case s.ID != s.WantID:
			out = append(out, bad(Red, check, "remove it from chain.backups", "backup node %s is on chain %d, but network.toml is for chain %d", s.Node, s.ID, s.WantID))
		}
	}
	if len(out) == 0 && len(all) > 0 {
		out = append(out, green(check, "%d backup nodes respond", len(all)))
	}
	return out
}

package peer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
)

// watched is a peer with the role that it runs. It judges what every role stands on.
type monitor struct {
	*Peer
	role Role
}

// watch registers the conditions that every role has.
func (p *Peer) registerConditions(r Role) {
	w := &monitor{p, r}
	for _, c := range []struct {
		name  string
		judge func(was health.Severity) health.Finding
	}{
		{"chain", w.chain}, {"backup", w.backup}, {"finality", w.finality}, {"history", w.history}, {"fork", w.fork}, {"clock", w.clock},
		{"block-time", w.blockInterval},
		{"term", w.term}, {"committee", w.committee}, {"quorum", w.quorum}, {"settling", w.settling}, {"unsettled", w.unsettled},
		{"gossip", w.gossip}, {"store", w.store}, {"space", w.space},
	} {
		p.Health.Register(c.name, c.judge)
	}
	custodyOf(p.Rules.Committees()[0]).registerConditions(w)
}

// blockTime is that of the network's chain.
func (w *monitor) blockTime() time.Duration {
	return time.Duration(w.File.Chain.BlockTimeSeconds) * time.Second
}

// blocks are the newest block, when this run has seen it, and the finalized one; false before a
// block was seen. first is true while there was one alone, which may have been there before.
func (w *monitor) blocks() (newest replica.BlockSeen, final fastpay.Block, first, seen bool) {
	w.role.Replica().Read(func(b *fastpay.Board) { final = b.Finalized() })
	last := w.role.Replica().NewestBlocks(2)
	if len(last) == 0 {
		return newest, final, false, false
	}
	return last[len(last)-1], final, len(last) == 1, true
}

func blockOf(b fastpay.Block) health.Block { return health.Block{Number: b.Number, Time: b.Time} }

// chain judges whether the node answers, and shows blocks.
func (w *monitor) chain(health.Severity) health.Finding {
	node, _ := w.Chain.Node()
	newest, _, _, seen := w.blocks()
	if !seen {
		return health.NoBlock(node, "has not reported a block yet")
	}
	now := w.Now()
	age := now.Sub(newest.Seen)
	if since := w.Chain.Silent(); !since.IsZero() && now.Sub(since) > health.StaleAfter(0) {
		return health.NoBlock(node, fmt.Sprintf("has reported no new block for %s and is not responding", age.Round(time.Second)))
	}
	return health.Head(node, blockOf(newest.Block), age, w.blockTime())
}

// backup judges whether the peer uses its own node.
func (w *monitor) backup(health.Severity) health.Finding {
	node, backup := w.Chain.Node()
	if backup {
		return health.Bad(health.Degraded, "check the primary chain node (chain.rpc)", "the primary chain node is not responding or is behind; using the backup at %s", node)
	}
	return health.Good("using the primary chain node at %s", node)
}

// finality judges how far finality is behind.
func (w *monitor) finality(was health.Severity) health.Finding {
	newest, final, _, seen := w.blocks()
	if !seen {
		return health.Good("no block received yet")
	}
	found := health.Finality(blockOf(newest.Block), blockOf(final), time.Duration(w.Rules.MinSettle())*time.Second, was)
	if found.Severity == health.OK && w.Follower.uncertified.Load() {
		node, _ := w.Chain.Node()
		return health.Uncertified(node)
	}
	return found
}

// history judges whether the node tells what accounts did before.
func (w *monitor) history(health.Severity) health.Finding {
	node, _ := w.Chain.Node()
	return health.History(node, w.Follower.prunes.Load(), w.Chain.Lost())
}

// fork judges whether members' nodes have other final blocks. If more do than can be dishonest,
// this peer's node may be the one that follows a fork.
func (w *monitor) fork(health.Severity) health.Finding {
	c, members := w.members()
	forks := w.role.Replica().Forks(c.ID())
	if len(forks) == 0 {
		return health.Good("no validator reports a different finalized block")
	}
	var weight uint64
	for _, f := range forks {
		weight += c.Weight(f.Signer)
	}
	severity, first := health.Degraded, forks[0]
	if weight > (c.Total()-1)/3 {
		severity = health.Down
	}
	return health.Bad(severity, "compare both with a third node: one of them follows a fork, or the validator is lying; do not accept payments until this is resolved",
		"%s has %s at height %d, this peer's node has %s: validators with a total weight of %d disagree with this node", members[first.Signer].Name, first.Theirs, first.Height, first.Own, weight)
}

// clock judges this machine's clock.
func (w *monitor) clock(was health.Severity) health.Finding {
	newest, _, first, seen := w.blocks()
	if !seen || first {
		return health.Good("no new block has arrived yet to compare the clock with")
	}
	return health.Clock(blockOf(newest.Block), newest.Seen, w.blockTime(), was)
}

// pace judges whether blocks come as often as the network file says.
func (w *monitor) blockInterval(was health.Severity) health.Finding {
	var newest []health.Block
	for _, b := range w.role.Replica().NewestBlocks(health.BlocksOfPace) {
		newest = append(newest, blockOf(b.Block))
	}
	return health.BlockTime(newest, w.blockTime(), was)
}

// term judges how long there are committees.
func (w *monitor) term(health.Severity) health.Finding {
	now, known := chainTime(w.role)
	if !known {
		now = uint64(max(w.Now().Unix(), 0))
	}
	return Term(w.Rules, now)
}

// Term judges how long a network has committees, at a chain time.
func Term(rules *fastpay.Rules, now uint64) health.Finding {
	c := rules.CommitteeAt(now)
	var next time.Time
	if at, chosen := rules.Relieved(c); chosen {
		next = unixTime(at)
	}
	for _, other := range rules.Committees() {
		if other.Epoch() > c.Epoch() {
			next = unixTime(other.Start())
			break
		}
	}
	return health.Term(c.Epoch(), unixTime(c.Start()), unixTime(rules.End(c)), next, unixTime(now))
}

// moment is a time of the chain.
func unixTime(seconds uint64) time.Time { return time.Unix(int64(min(seconds, 1<<40)), 0).UTC() }

// members are those of the committee in office as the node sees them.
func (w *monitor) members() (*fastpay.Committee, []health.Member) {
	c := w.Committee(w.role)
	infos := w.role.Node().Members(c.ID())
	out := make([]health.Member, len(infos))
	for i, m := range infos {
		name := m.Name
		if name == "" {
			name = fmt.Sprintf("validator %d", m.Index)
		}
		out[i] = health.Member{
			Name: name, Weight: m.Weight, Self: m.Self, Reached: m.Reached(), Problem: m.Problem,
			Mute: m.Reached() && !m.Votes(), Broke: slices.Contains(m.Lacks, p2p.LackFees),
		}
	}
	return c, out
}

// committee judges who is missing.
func (w *monitor) committee(health.Severity) health.Finding {
	c, members := w.members()
	return health.Members(c.Epoch(), members)
}

// quorum judges whether payments can be certified.
func (w *monitor) quorum(health.Severity) health.Finding {
	c, members := w.members()
	return health.Quorum(members, c.Quorum())
}

// settling judges whether certified payments get to the chain.
func (w *monitor) settling(health.Severity) health.Finding {
	_, members := w.members()
	return health.Settling(members)
}

// unsettled judges the age of the oldest certified payment that no block has executed.
func (w *monitor) unsettled(health.Severity) health.Finding {
	return health.Unsettled(w.role.Replica().Backlog(), w.blockTime())
}

// backing judges whether the vault could pay out what it owes. Nobody votes for payments in a token of which it could not.
func (w *monitor) backing(health.Severity) health.Finding {
	var faults []string
	for _, asset := range w.File.Assets {
		backing, err := w.Follower.Backing(common.Address(asset.Address))
		if fault := backing.Fault(); fault != "" {
			faults = append(faults, fmt.Sprintf("the vault cannot pay out the %s that it owes: %s", asset.Symbol, fault))
		} else if err != nil {
			faults = append(faults, fmt.Sprintf("cannot check the vault's balance of %s: %v", asset.Symbol, err))
		}
	}
	if len(faults) == 0 {
		return health.Good("no known problem prevents the vault from paying out its balances")
	}
	severity := health.Degraded
	if len(faults) == len(w.File.Assets) {
		severity = health.Down
	}
	return health.Bad(severity, "accept no payments in that token; if another chain node confirms this, contact the token's issuer", "%s", strings.Join(faults, "; "))
}

// quiet is how long a member may tell no Head: it does so with each final block of its node, and
// every ten seconds.
func (w *monitor) headTimeout() time.Duration {
	return max(health.StaleAfter(w.blockTime()), 20*time.Second)
}

// gossip judges whether messages get to the peer as they are told. What no neighbour forwards,
// members tell the peer themselves as long as it is connected to them all.
func (w *monitor) gossip(health.Severity) health.Finding {
	c := w.Committee(w.role)
	heads := make(map[int]uint64) // the member's chain time in its last Head
	var final uint64
	w.role.Replica().Read(func(b *fastpay.Board) {
		final = b.Finalized().Time
		for _, h := range b.Heads(c.ID()) {
			heads[h.Signer()] = h.View().Time
		}
	})
	var missing, silent []string
	for _, m := range w.role.Node().Members(c.ID()) {
		switch {
		case m.Self:
		case !m.Reached():
			missing = append(missing, m.Name)
		case w.silent(&m, max(heads[m.Index], c.Start()), final):
			silent = append(silent, m.Name)
		}
	}
	var unmeshed []string
	for _, t := range w.role.Node().Topics() {
		if t.Committee == c.ID() && len(t.Mesh) == 0 {
			unmeshed = append(unmeshed, t.Kind)
		}
	}
	switch {
	case len(silent) > 0:
		return health.Bad(health.Degraded, "run allegro doctor on those validators; messages that gossip misses arrive later by sync",
			"connected, but no message for more than %s from %s", w.headTimeout(), strings.Join(silent, ", "))
	case len(unmeshed) > 0 && len(missing) > 0:
		return health.Bad(health.Degraded, "if those validators are running, dial another peer that is connected to them: allegro peers connect MULTIADDR",
			"no peer forwards %s to this peer, so messages from %s arrive late", strings.Join(unmeshed, ", "), strings.Join(missing, ", "))
	}
	return health.Good("this peer receives gossip")
}

// silent reports whether a connected member has told no Head for too long. told is the chain
// time in its last one, final that of the final block here.
func (w *monitor) silent(m *p2p.MemberInfo, lastHead, final uint64) bool {
	return w.Now().Sub(m.Since) > w.headTimeout() && unixTime(final).Sub(unixTime(lastHead)) > w.headTimeout()
}

// store judges whether evidence is kept.
func (w *monitor) store(health.Severity) health.Finding {
	err := w.role.Replica().Failed()
	if err == nil {
		err = w.Store.Failed() // before evidence comes that it does not take
	}
	if err != nil {
		return health.Bad(health.Down, "fix the disk and restart the peer", "%v", err)
	}
	return health.Good("the store is working")
}

// space judges the disk.
func (w *monitor) space(was health.Severity) health.Finding {
	usage, err := w.FS.GetDiskUsage(w.Dir)
	if errors.Is(err, vfs.ErrUnsupported) {
		return health.Good("the directory %s is not on a disk", w.Dir)
	}
	if err != nil {
		return health.Bad(health.Down, "check the disk that holds the data directory", "reading the disk usage of %s: %v", w.Dir, err)
	}
	return health.Space(w.Dir, usage.AvailBytes, was)
}

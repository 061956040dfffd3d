package peer

import (
	"errors"
	"fmt"
	"math"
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

// monitor implements the health checks that all roles share.
type monitor struct {
	*Peer
	role Role
}

// pausingRole is a role that can stop following the chain although its node delivers blocks.
type pausingRole interface {
	ChainPause() (finding health.Finding, paused bool)
}

func (p *Peer) registerConditions(r Role) {
	w := &monitor{p, r}
	for _, c := range []struct {
		name  string
		judge func(was health.Severity) health.Finding
	}{
		{"chain", w.chain}, {"backup", w.backup}, {"finality", w.finality}, {"history", w.history}, {"fork", w.fork}, {"clock", w.clock},
		{"block-time", w.blockInterval},
		{"term", w.term}, {"committee", w.committee}, {"quorum", w.quorum}, {"settling", w.settling}, {"unsettled", w.unsettled},
		{"clone", w.clone}, {"gossip", w.gossip}, {"overload", w.overload}, {"store", w.store}, {"space", w.space},
	} {
		p.Health.Register(c.name, c.judge)
	}
	custodyOf(p.Rules.Committees()[0]).registerConditions(w)
}

func (w *monitor) blockTime() time.Duration {
	return time.Duration(w.File.Chain.BlockTimeSeconds) * time.Second
}

// blocks returns the latest block with its arrival time, and the finalized block. seen is false before the first block.
// first is true while only one block has been seen, which may be older than this run.
func (w *monitor) blocks() (newest replica.BlockSeen, final fastpay.Block, first, seen bool) {
	w.role.Replica().Read(func(b *fastpay.Board) { final = b.Finalized() })
	last := w.role.Replica().NewestBlocks(2)
	if len(last) == 0 {
		return newest, final, false, false
	}
	return last[len(last)-1], final, len(last) == 1, true
}

func blockOf(b fastpay.Block) health.Block { return health.Block{Number: b.Number, Time: b.Time} }

// chain checks that the chain node responds, reports new blocks, and keeps up with the nodes of the validators.
func (w *monitor) chain(health.Severity) health.Finding {
	node, _ := w.Chain.Node()
	newest, _, _, seen := w.blocks()
	select {
	case <-w.recovery.passed:
	default:
		return health.Bad(health.Down, "connect this peer to a validator of the recovered committee", "this peer is checking the recovery in its network file, and follows the chain only afterwards")
	}
	if !seen {
		return health.NoBlock(node, "has not reported a block yet")
	}
	now := w.Now()
	age := now.Sub(newest.Seen)
	if since := w.Chain.Silent(); !since.IsZero() && now.Sub(since) > health.StaleAfter(0) {
		return health.NoBlock(node, fmt.Sprintf("has reported no new block for %s and is not responding", age.Round(time.Second)))
	}
	found := health.Head(node, blockOf(newest.Block), age, w.blockTime())
	if r, ok := w.role.(pausingRole); ok && found.Severity != health.OK {
		if pause, paused := r.ChainPause(); paused {
			return pause
		}
	}
	if final, ahead := w.finalAhead(blockOf(newest.Block)); ahead && found.Severity == health.OK {
		return health.Lagging(node, blockOf(newest.Block), final)
	}
	return found
}

// finalAhead returns a height that validators report as final, if an honest one is far ahead of this peer's newest block.
func (w *monitor) finalAhead(newest health.Block) (height uint64, ahead bool) {
	c := w.Committee(w.role)
	var heads []*fastpay.Head
	w.role.Replica().Read(func(b *fastpay.Board) { heads = b.Heads(c.ID()) })
	var weight uint64
	height = math.MaxUint64
	for _, h := range heads {
		if v := h.View(); health.Lags(newest, health.Block{Number: v.FinalizedHeight, Time: v.FinalizedTime}, w.blockTime()) {
			height, weight = min(height, v.FinalizedHeight), weight+c.Weight(h.Signer())
		}
	}
	return height, c.IncludesHonest(weight)
}

// backup checks that the peer uses its primary chain node.
func (w *monitor) backup(health.Severity) health.Finding {
	node, backup := w.Chain.Node()
	if backup {
		return health.Bad(health.Degraded, "check the primary chain node (chain.rpc)", "the primary chain node is failing or behind; using the backup at %s", node)
	}
	return health.Good("using the primary chain node at %s", node)
}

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

func (w *monitor) history(health.Severity) health.Finding {
	node, _ := w.Chain.Node()
	return health.History(node, w.Follower.prunes.Load(), w.Chain.Lost())
}

// fork checks for validators with a different finalized block. If their weight exceeds the fault bound, this peer's own
// chain node may be the one on a fork.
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
	if c.IncludesHonest(weight) {
		severity = health.Down
	}
	return health.Bad(severity, "compare both with a third node: one of them follows a fork, or the validator is lying; do not accept payments until this is resolved",
		"%s has %s at height %d, this peer's node has %s: validators with a total weight of %d disagree with this node", members[first.Signer].Name, first.Theirs, first.Height, first.Own, weight)
}

func (w *monitor) clock(was health.Severity) health.Finding {
	newest, _, first, seen := w.blocks()
	if !seen || first {
		return health.Good("no new block has arrived yet to compare the clock with")
	}
	found := health.Clock(blockOf(newest.Block), newest.Seen, w.blockTime(), was)
	if found.Severity == health.OK {
		return found
	}
	lead := w.Now().Round(0).Sub(w.Wall()) // without the monotonic reading, which ignores adjustments
	switch machine := health.Clock(blockOf(newest.Block), newest.Seen.Add(-lead), w.blockTime(), was); {
	case machine.Severity != health.OK:
		return machine
	case lead < 0:
		return health.Bad(health.Degraded, "restart the peer",
			"this machine's clock is right, but the peer's timestamps are %s behind, because it started with a wrong clock", -lead.Round(time.Second))
	}
	return health.Bad(health.Degraded, "stop the peer for that long, or start it with an empty data directory",
		"this machine's clock is right, but the peer's timestamps are %s ahead, because they never go back and this or an earlier run had a wrong clock", lead.Round(time.Second))
}

func (w *monitor) blockInterval(was health.Severity) health.Finding {
	var newest []health.Block
	for _, b := range w.role.Replica().NewestBlocks(health.BlocksOfPace) {
		newest = append(newest, blockOf(b.Block))
	}
	return health.BlockTime(newest, w.blockTime(), was)
}

func (w *monitor) term(health.Severity) health.Finding {
	now, known := chainTime(w.role)
	if !known {
		now = uint64(max(w.Wall().Unix(), 0))
	}
	return Term(w.Rules, now)
}

// Term checks how long the network's known committees last, at a chain time.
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

func unixTime(seconds uint64) time.Time { return time.Unix(int64(min(seconds, 1<<40)), 0).UTC() }

// members returns the active committee and the state of its validators.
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

func (w *monitor) committee(health.Severity) health.Finding {
	c, members := w.members()
	return health.Members(c.Epoch(), members)
}

func (w *monitor) quorum(health.Severity) health.Finding {
	c, members := w.members()
	return health.Quorum(members, c.Quorum())
}

func (w *monitor) settling(health.Severity) health.Finding {
	_, members := w.members()
	return health.Settling(members)
}

func (w *monitor) unsettled(health.Severity) health.Finding {
	return health.Unsettled(w.role.Replica().Backlog(), w.blockTime())
}

// backing checks that the vault can pay out its balances. Validators do not vote for payments in a token that it cannot
// pay out.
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

// headTimeout returns how long a validator may go without sending a Head. It sends one for each finalized block, and at
// least every ten seconds.
func (w *monitor) headTimeout() time.Duration {
	return max(health.StaleAfter(w.blockTime()), 20*time.Second)
}

// gossip checks that messages reach this peer promptly. An empty mesh is harmless while the peer is connected to all
// validators, because they send it their messages directly.
func (w *monitor) gossip(health.Severity) health.Finding {
	c := w.Committee(w.role)
	heads := make(map[int]uint64) // chain time in each validator's last Head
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

// silent reports whether a connected validator has sent no Head for too long. lastHead is the chain time in its last
// Head, and final that of this peer's finalized block.
func (w *monitor) silent(m *p2p.MemberInfo, lastHead, final uint64) bool {
	return w.Now().Sub(m.Since) > w.headTimeout() && unixTime(final).Sub(unixTime(lastHead)) > w.headTimeout()
}

func (w *monitor) clone(health.Severity) health.Finding {
	if clones := w.role.Node().Clones(); len(clones) > 0 {
		return health.Bad(health.Degraded, "have its operator stop the copy: two processes with one vote key can vote twice",
			"%s (seen at %s)", clones[0].Text, clones[0].Seen.UTC().Format(time.RFC3339))
	}
	return health.Good("no validator is known to run twice")
}

func (w *monitor) overload(health.Severity) health.Finding {
	if input := w.role.Node().Overload(); input != "" {
		return health.Bad(health.Degraded, "other senders are still served; if the sender is yours, add it to p2p.peers",
			"a sender exceeds its limits: this peer is throttling its %s traffic", input)
	}
	return health.Good("no sender keeps exceeding its limits")
}

func (w *monitor) store(health.Severity) health.Finding {
	err := w.role.Replica().Failed()
	if err == nil {
		err = w.Store.Failed() // the replica notices a failure only at its next write
	}
	if err != nil {
		return health.Bad(health.Down, "fix the disk and restart the peer", "%v", err)
	}
	if stalled := w.Store.Stalled(); stalled > health.MaxStall {
		return health.Bad(health.Down, "check the disk: the peer continues when it responds", "a write has been in progress for %s", stalled.Round(time.Second))
	}
	return health.Good("the store is working")
}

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

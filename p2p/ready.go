package p2p

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
)

// MemberInfo describes a validator of a committee from this node's point of view.
type MemberInfo struct {
	Index  int // signer index
	Key    ed25519.PublicKey
	Name   string // from the network file
	Weight uint64
	Self   bool // this node
	// Peer is the connected peer that has proved the vote key, or empty if there is none.
	Peer PeerID
	// Subscribed means that Peer has subscribed to the committee's tx and cert topics, so gossip reaches it. If this
	// node is a wallet, Peer has also confirmed its accounts.
	Subscribed bool
	// Lacks lists the duties that the validator reports it cannot perform.
	Lacks []Lack
	// Problem is why the validator is unreachable. It is empty while the validator is reachable or the first attempt is
	// in progress.
	Problem string
	// Since is when Peer connected or, if there is none, when the validator was last connected. It is zero if the
	// validator has never connected to this node.
	Since   time.Time
	pending bool // a connection attempt is in progress
}

// Reached reports whether gossip and requests reach the validator.
func (m *MemberInfo) Reached() bool { return m.Self || m.Subscribed }

// Members describes a committee's validators in signer order. It returns nil if the committee is not in the network
// file.
func (n *Node) Members(committeeID common.Hash) []MemberInfo {
	c, ok := n.cfg.Rules.Committee(committeeID)
	if !ok {
		return nil
	}
	n.mu.Lock()
	known := n.members
	n.mu.Unlock()
	names := make(map[voteKey]string, len(known))
	for _, m := range known {
		names[voteKey(m.Key)] = m.Name
	}
	targets := make(map[voteKey][]*target)
	for _, t := range n.dialer.list() {
		for _, key := range t.keys {
			targets[voteKey(key)] = append(targets[voteKey(key)], t)
		}
	}
	topics, _ := n.gossip.topicsOf(committeeID)
	members := make([]MemberInfo, c.Len())
	for i := range members {
		key := c.Key(i)
		m := &members[i]
		*m = MemberInfo{Index: i, Key: key, Name: names[voteKey(key)], Weight: c.Weight(i), Self: key.Equal(n.cfg.ValidatorKey), Since: n.roster.since(key)}
		if m.Self {
			m.Peer, m.Lacks = n.host.ID(), n.gossip.lacks.getOwn()
			continue
		}
		n.describeMember(m, topics, targets[voteKey(key)])
	}
	return members
}

// describeMember fills in the state of the connection to a validator.
func (n *Node) describeMember(m *MemberInfo, topics *committeeTopics, targets []*target) {
	if peer, ok := n.roster.peerOf(m.Key); ok {
		m.Peer, m.Lacks = peer, n.gossip.lacks.get(m.Key)
		m.Subscribed = topics != nil && topics.subscribesToQuorumTopics(peer) && n.subscription.confirmedBy(peer)
		m.pending = !m.Subscribed
		return
	}
	if len(targets) == 0 {
		m.Problem = "it has no address in the network file and has not connected"
		return
	}
	var problems []string
	for _, t := range targets {
		if n.roster.isGreeted(t.id) {
			problems = append(problems, fmt.Sprintf("peer %s at its address did not prove the validator's vote key", t.id))
			continue
		}
		problem := t.lastError()
		if reason, _, refused := n.roster.banOf(t.id); refused {
			problem = reason
		}
		if problem == "" {
			m.pending = true
			return
		}
		problems = append(problems, problem)
	}
	m.Problem = strings.Join(problems, "; ")
}

// Readiness describes whether a node is ready to work with a committee.
type Readiness struct {
	// Ready means that the node is listening, every reachable validator is connected and subscribed, and the gossip
	// meshes have formed. Unreachable validators do not prevent readiness.
	Ready bool
	// Weight is the total weight of the reachable, voting validators, including this node. Quorum is the weight that a
	// QC requires.
	Weight, Quorum uint64
	// Waiting lists the steps still in progress. It is empty if Ready is set.
	Waiting []string
	// Missing lists the validators that are unreachable or not voting, each with the reason.
	Missing []string
}

// QuorumReachable reports whether the reachable validators can certify a payment.
func (r Readiness) QuorumReachable() bool { return r.Weight >= r.Quorum }

// Readiness returns the current readiness for a joined committee.
func (n *Node) Readiness(committeeID common.Hash) Readiness {
	topics, ok := n.gossip.topicsOf(committeeID)
	if !ok {
		return Readiness{Waiting: []string{fmt.Sprintf("committee %x… is not joined", committeeID[:4])}}
	}
	r := Readiness{Quorum: topics.committee.Quorum()}
	select {
	case <-n.listening:
	default:
		r.Waiting = append(r.Waiting, "the node is not listening yet")
	}
	for _, m := range n.Members(committeeID) {
		switch {
		case m.Votes():
			r.Weight += m.Weight
		case m.Reached():
			r.Missing = append(r.Missing, m.label()+": it reports that it is not voting")
		case m.pending:
			r.Waiting = append(r.Waiting, "connecting to "+m.label())
		default:
			r.Missing = append(r.Missing, m.label()+": "+m.Problem)
		}
	}
	for kind := range gossip.Kind(gossip.Kinds) {
		if !kind.ForQuorum() {
			continue
		}
		name := gossip.TopicName(committeeID, kind)
		if !n.gossip.wallet && topics.hasSubscriberExcept(kind, nil) && !n.gossip.tracer.Meshed(name) {
			r.Waiting = append(r.Waiting, "no peer in the mesh of topic "+kind.String())
		}
	}
	r.Ready = len(r.Waiting) == 0
	return r
}

// label returns the validator's display name.
func (m *MemberInfo) label() string {
	if m.Name != "" {
		return fmt.Sprintf("validator %d (%s)", m.Index, m.Name)
	}
	return fmt.Sprintf("validator %d", m.Index)
}

// Changed returns a channel that is closed when the connected peers or the readiness next change. Call it before
// reading the state, so that no change is missed.
func (n *Node) Changed() <-chan struct{} { return n.changes.Next() }

// WaitReady blocks until the node is ready for a committee. If ctx ends first, the error lists the unfinished steps. It
// does not wait for unreachable validators; use [Node.Await] to wait for a quorum.
func (n *Node) WaitReady(ctx context.Context, committeeID common.Hash) (Readiness, error) {
	return n.Await(ctx, committeeID, func(r Readiness) bool { return r.Ready })
}

// Await blocks until enough returns true. It calls enough whenever the readiness may have changed. If ctx ends first,
// the error lists the unfinished steps and the missing validators.
func (n *Node) Await(ctx context.Context, committeeID common.Hash, enough func(Readiness) bool) (Readiness, error) {
	for {
		changed := n.changes.Next()
		r := n.Readiness(committeeID)
		if enough(r) {
			return r, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return r, fmt.Errorf("p2p: not ready, %s: %w", strings.Join(slices.Concat(r.Waiting, r.Missing), ", "), ctx.Err())
		case <-n.active.Done():
			return r, fmt.Errorf("p2p: not ready: %w", ErrRunning)
		}
	}
}

// Twin looks for another peer that uses this validator's vote key. It waits for one attempt at each address that the
// network file lists for the key under another peer id. It returns the peer that proved the key, or false if none is
// reachable, or the error of ctx.
func (n *Node) Twin(ctx context.Context) (PeerID, bool, error) {
	select {
	case <-n.listening:
	case <-ctx.Done():
		return "", false, ctx.Err()
	}
	for {
		changed := n.changes.Next()
		pending := false
		for _, t := range n.dialer.list() {
			if !t.hasKey(n.cfg.ValidatorKey) {
				continue
			}
			_, _, refused := n.roster.banOf(t.id)
			pending = pending || !n.roster.isGreeted(t.id) && t.lastError() == "" && !refused
		}
		if id, found := n.roster.peerOf(n.cfg.ValidatorKey); found {
			return id, true, nil
		}
		if !pending {
			return "", false, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return "", false, ctx.Err()
		case <-n.active.Done():
			return "", false, ErrRunning
		}
	}
}

// trackCommittees updates the reach and the metrics of joined committees until ctx ends.
func (n *Node) trackCommittees(ctx context.Context) {
	var reported []*committeeTopics
	for {
		changed := n.changes.Next()
		joined := n.gossip.joined()
		for _, topics := range reported {
			if !slices.Contains(joined, topics) {
				n.metrics.dropCommittee(topics.committee)
			}
		}
		for _, topics := range joined {
			n.updateReach(topics)
			n.metrics.setCommittee(topics.committee, n.operationalWeight(topics.committee))
		}
		reported = joined
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) operationalWeight(c *fastpay.Committee) uint64 {
	var weight uint64
	for _, m := range n.Members(c.ID()) {
		if m.operational() {
			weight += m.Weight
		}
	}
	return weight
}

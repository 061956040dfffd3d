package document

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// Peers describes the peers that the node knows.
func (d *Describer) Peers() Peers {
	doc := Peers{Schema: PeersSchema, Peers: []Peer{}}
	for _, p := range d.node.Peers() {
		doc.Peers = append(doc.Peers, PeerOf(p))
	}
	return doc
}

// PeerOf describes a peer.
func PeerOf(p p2p.PeerInfo) Peer {
	doc := Peer{
		PeerID: p.ID.String(), Name: OrNull(p.Name), State: string(p.State), Role: OrNull(string(p.Role)), Version: OrNull(p.Version),
		Transport: OrNull(p.Transport), Address: OrNull(p.Addr), Addresses: List(p.Addrs), Score: p.Score, Problem: OrNull(p.Problem),
	}
	if p.Addr != "" {
		direction := "inbound"
		if p.Outbound {
			direction = "outbound"
		}
		doc.Direction, doc.SinceMicros = &direction, new(Micros(p.Since))
	}
	if p.Latency > 0 {
		doc.LatencyMicros = Decimal(uint64(p.Latency.Microseconds()))
	}
	return doc
}

func (d *Describer) peerNames() map[p2p.PeerID]string {
	names := make(map[p2p.PeerID]string)
	for _, p := range d.node.Peers() {
		names[p.ID] = p.Name
	}
	return names
}

// Topics describes the joined gossip topics.
func (d *Describer) Topics() Topics {
	names := d.peerNames()
	named := func(ids []p2p.PeerID) []PeerName {
		out := []PeerName{}
		for _, id := range ids {
			out = append(out, PeerName{PeerID: id.String(), Name: OrNull(names[id])})
		}
		return out
	}
	doc := Topics{Schema: TopicsSchema, Topics: []Topic{}}
	for _, t := range d.node.Topics() {
		doc.Topics = append(doc.Topics, Topic{
			Name: t.Name, Kind: t.Kind, Committee: t.Committee.Hex(), Peers: named(t.Peers), Mesh: named(t.Mesh),
		})
	}
	return doc
}

// Named returns the topics with the given name or kind. Each committee has one topic of each kind. If none matches, the
// error lists the kinds.
func (t *Topics) Named(name string) (found []Topic, err error) {
	var kinds []string
	for _, topic := range t.Topics {
		if topic.Name == name || topic.Kind == name {
			found = append(found, topic)
		}
		if !slices.Contains(kinds, topic.Kind) {
			kinds = append(kinds, topic.Kind)
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("this peer has not joined topic %q: its topics are %s", name, strings.Join(kinds, ", "))
	}
	return found, nil
}

// Scores describes the scores of the neighbours.
func (d *Describer) Scores() Scores {
	names := d.peerNames()
	doc := Scores{Schema: ScoresSchema, Scores: []Score{}}
	for _, s := range d.node.Scores() {
		doc.Scores = append(doc.Scores, Score{
			PeerName: PeerName{PeerID: s.ID.String(), Name: OrNull(names[s.ID])},
			Score:    s.Score, Standing: s.Standing, Colocation: s.Colocation, Behaviour: s.Behaviour, Invalid: s.Invalid,
		})
	}
	return doc
}

// Heads returns the validators' newest views of the chain.
func (d *Describer) Heads(c *fastpay.Committee) []Head {
	out := []Head{}
	d.replica.Read(func(b *fastpay.Board) {
		for _, h := range b.Heads(c.ID()) {
			out = append(out, d.head(h))
		}
	})
	return out
}

func (d *Describer) head(h *fastpay.Head) Head {
	v := h.View()
	return Head{
		Validator: d.memberName(h.CommitteeID(), h.Signer()), Height: strconv.FormatUint(v.Height, 10),
		FinalizedHeight: strconv.FormatUint(v.FinalizedHeight, 10), Time: strconv.FormatUint(v.Time, 10),
	}
}

// Committee describes a committee, including this peer's connections to its validators.
func (d *Describer) Committee(c *fastpay.Committee) Committee {
	doc := CommitteeOf(d.file, c)
	heads := d.Heads(c)
	for i, m := range d.node.Members(c.ID()) {
		member := &doc.Members[i]
		reached := m.Votes()
		member.Reached, member.Problem = &reached, OrNull(unreachedReason(&m))
		if m.Peer != "" {
			member.PeerID = new(m.Peer.String())
		}
		if at := slices.IndexFunc(heads, func(h Head) bool { return h.Validator == member.Name }); at >= 0 {
			member.Head = &heads[at]
		}
	}
	return doc
}

// CommitteeOf describes a committee of a network file, without connection details.
func CommitteeOf(f *netfile.File, c *fastpay.Committee) Committee {
	doc := Committee{
		Schema: CommitteeSchema, ID: c.ID().Hex(), Epoch: strconv.FormatUint(c.Epoch(), 10),
		Start: strconv.FormatUint(c.Start(), 10), End: strconv.FormatUint(c.End(), 10),
		Members: []Member{}, Threshold: c.Quorum(), Total: c.Total(),
	}
	for i, m := range f.MembersOf(c.ID()) {
		doc.Members = append(doc.Members, Member{
			Index: i, Name: m.Name, Key: fmt.Sprintf("0x%x", m.Key[:]), Weight: m.Weight, Sponsor: m.Sponsor.String(),
			Addresses: List(m.Addresses),
		})
	}
	return doc
}

// Readiness reports whether the peer is connected to enough of a committee.
func (d *Describer) Readiness(c *fastpay.Committee) Readiness {
	r := d.node.Readiness(c.ID())
	return Readiness{
		Mesh: r.Ready, Quorum: r.QuorumReachable(), Weight: r.Weight, Threshold: c.Quorum(), Total: c.Total(),
		Waiting: List(r.Waiting), Missing: List(r.Missing),
	}
}

// Chain describes the state that the peer's chain node has reported.
func (d *Describer) Chain() Chain {
	doc := Chain{ID: strconv.FormatUint(d.rules.ChainID(), 10)}
	d.replica.Read(func(b *fastpay.Board) {
		if b.Latest().Hash == (common.Hash{}) {
			return
		}
		doc.Height, doc.FinalizedHeight = Decimal(b.Latest().Number), Decimal(b.Finalized().Number)
		doc.FinalizedTime = Decimal(b.Finalized().Time)
	})
	if seen := d.replica.BlocksSeen(); len(seen) > 0 {
		doc.HeadSeen = new(Micros(seen[len(seen)-1].Seen))
	}
	return doc
}

// unreachedReason returns why a validator's votes are unavailable, or "" if they are available.
func unreachedReason(m *p2p.MemberInfo) string {
	if m.Reached() && !m.Votes() {
		return "it is connected but reports that it is not voting"
	}
	if m.Problem == "" && !m.Reached() {
		return "it is being dialed"
	}
	return m.Problem
}

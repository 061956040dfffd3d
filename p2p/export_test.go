package p2p

import (
	"context"
	"slices"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/record"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
)

// This file lets black-box tests make a node misbehave.

// PublishRaw gossips bytes that no honest peer would.
func (n *Node) PublishRaw(ctx context.Context, committeeID common.Hash, kind string, data []byte) error {
	r, _ := n.gossip.topicsOf(committeeID)
	for k, topic := range r.topics {
		if gossip.Kind(k).String() == kind {
			return topic.Publish(ctx, data, pubsub.WithValidatorData(ownMessage{}))
		}
	}
	panic("no topic " + kind)
}

// PublishTo gossips a value to a single peer, and claims that all validators have it.
func (n *Node) PublishTo(ctx context.Context, to PeerID, committeeID common.Hash, kind string, value []byte) error {
	r, _ := n.gossip.topicsOf(committeeID)
	for k, topic := range r.topics {
		if gossip.Kind(k).String() != kind {
			continue
		}
		return n.gossip.forwarder.Forward(ctx, topic, gossip.EncodePayload[Lack](value, r.committee.Len()), []PeerID{to})
	}
	panic("no topic " + kind)
}

// RefusePings stops the node from answering pings, as if it were overloaded.
func (n *Node) RefusePings() { n.host.RemoveStreamHandler(ping.ID) }

// OpenRaw opens a stream without writing to it.
func (n *Node) OpenRaw(ctx context.Context, to PeerID, name string) (network.Stream, error) {
	return n.host.NewStream(ctx, to, protocol.ID(name))
}

// AnswerRaw replaces the handler of a protocol, or removes it if answer is nil.
func (n *Node) AnswerRaw(name string, answer network.StreamHandler) {
	if answer == nil {
		n.host.RemoveStreamHandler(protocol.ID(name))
		return
	}
	n.host.SetStreamHandler(protocol.ID(name), answer)
}

var EncodePayload = gossip.EncodePayload[Lack]

var (
	WriteFrame = wire.WriteFrame
	ReadFrame  = wire.ReadFrame
)

// ConnCount returns the number of connections to a peer.
func (n *Node) ConnCount(id PeerID) int { return len(n.host.Network().ConnsToPeer(id)) }

// ResetStreams resets the streams of a protocol that a peer has open.
func (n *Node) ResetStreams(from PeerID, name string) {
	for _, c := range n.host.Network().ConnsToPeer(from) {
		for _, s := range c.GetStreams() {
			if s.Protocol() == protocol.ID(name) {
				_ = s.Reset()
			}
		}
	}
}

// Queue limits for one subscriber and one Tail.
const (
	MaxQueued      = maxQueued
	MaxQueuedBytes = maxQueuedBytes

	MaxTails     = maxTails
	TailMessages = tailMessages
)

// ResetGossip resets the gossip streams with a peer that were opened in the given direction.
func (n *Node) ResetGossip(with PeerID, opened network.Direction) {
	for _, c := range n.host.Network().ConnsToPeer(with) {
		for _, s := range c.GetStreams() {
			if slices.Contains(gossip.Protocols, s.Protocol()) && s.Stat().Direction == opened {
				_ = s.Reset()
			}
		}
	}
}

// Protected counts the given peers that the connection manager protects.
func (n *Node) Protected(of ...PeerID) (kept int) {
	for _, id := range of {
		if n.host.ConnManager().IsProtected(id, "") {
			kept++
		}
	}
	return kept
}

// SignedRecord returns the node's signed addresses, as used in peer exchange.
func (n *Node) SignedRecord() []byte {
	addrs := peer.PeerRecordFromAddrInfo(peer.AddrInfo{ID: n.host.ID(), Addrs: n.host.Addrs()})
	envelope, err := record.Seal(addrs, n.cfg.Identity.key)
	if err != nil {
		panic(err)
	}
	data, err := envelope.Marshal()
	if err != nil {
		panic(err)
	}
	return data
}

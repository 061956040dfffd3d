package p2p

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// PublishPayments gossips verified payments of a joined committee, in as many messages as necessary. A nil error means
// only that they were queued; submit and sync recover lost messages. An identical message is not sent again within two
// minutes. Payments and parents with [fastpay.Tx.HasEscapes] are left out.
func (n *Node) PublishPayments(ctx context.Context, committeeID common.Hash, payments []fastpay.Payment) error {
	groups, err := splitPayments(withoutEscapes(payments))
	if err != nil {
		return err
	}
	for _, group := range groups {
		if err := n.gossip.publish(ctx, committeeID, gossip.Tx, fastpay.EncodePayments(group)); err != nil {
			return err
		}
	}
	return nil
}

// PublishBatch queues this validator's votes for gossip.
func (n *Node) PublishBatch(ctx context.Context, b *fastpay.Batch) error {
	return n.gossip.publish(ctx, b.CommitteeID(), gossip.Cert, b.Encode())
}

// PublishHead queues this validator's view of the chain for gossip.
func (n *Node) PublishHead(ctx context.Context, h *fastpay.Head) error {
	return n.gossip.publish(ctx, h.CommitteeID(), gossip.Head, h.Encode(), n.gossip.lacks.getOwn()...)
}

// PublishEvidence queues proof of an equivocation for gossip, unless one of its payments has
// [fastpay.Tx.HasEscapes].
func (n *Node) PublishEvidence(ctx context.Context, e *fastpay.Evidence) error {
	if evidenceHasEscapes(e) {
		return nil
	}
	return n.gossip.publish(ctx, e.CommitteeID(), gossip.Evidence, e.Encode())
}

// publish sends data to a topic of a joined committee. Only a Head has lacks.
func (g *gossipRouter) publish(ctx context.Context, committeeID common.Hash, kind gossip.Kind, data []byte, lacks ...Lack) error {
	r, ok := g.topicsOf(committeeID)
	if !ok {
		return fmt.Errorf("publishing to topic %s of committee %s: %w: join it first", kind, committeeID, ErrNotJoined)
	}
	if len(data) > fastpay.MaxMessageSize {
		return fmt.Errorf("publishing %d bytes to topic %s: %w: the limit is %d", len(data), kind, ErrTooLarge, fastpay.MaxMessageSize)
	}
	data = gossip.EncodePayload(data, int(r.reach.members.Load()), lacks...)
	if err := r.topics[kind].Publish(ctx, data, pubsub.WithValidatorData(ownMessage{})); err != nil {
		return fmt.Errorf("publishing to topic %s: %w", kind, err)
	}
	return nil
}

// listHeader is the largest RLP list header of a message, in bytes.
const listHeader = 4

// splitPayments groups payments into tx messages within the protocol's limits on count and size.
func splitPayments(payments []fastpay.Payment) ([][]fastpay.Payment, error) {
	var groups [][]fastpay.Payment
	begin, size := 0, listHeader
	for i, p := range payments {
		n := p.Size()
		if n+listHeader > fastpay.MaxMessageSize {
			return nil, fmt.Errorf("payment %s with %d parents has %d bytes: %w: the limit is %d, omit the parents' QCs",
				p.Tx.ID(), len(p.Parents), n, ErrTooLarge, fastpay.MaxMessageSize-listHeader)
		}
		if i-begin == fastpay.MaxPayments || size+n > fastpay.MaxMessageSize {
			groups = append(groups, payments[begin:i])
			begin, size = i, listHeader
		}
		size += n
	}
	if begin < len(payments) {
		groups = append(groups, payments[begin:])
	}
	return groups, nil
}

package tempo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/rpc"
)

// headBuffer is the capacity of the subscription's channel. Heads are received promptly, so the buffer only keeps the
// connection's reader from blocking.
const headBuffer = 16

// watchHeads maintains a subscription to new heads until ctx ends, and forwards them to the follower. If the node does
// not support subscriptions, it waits for a switch to another node. The follower polls in either case.
func (f *Follower) watchHeads(ctx context.Context, notified chan rpcHeader) {
	pause := backoff{min: f.cfg.MinBackoff, max: f.cfg.MaxBackoff, jitter: f.cfg.Jitter}
	logger := f.chain.opts.Logger
	renewal := false
	for {
		switched := f.chain.failover.switched.Next()
		err := f.chain.watchHeads(ctx, func() {
			if renewal {
				f.chain.metrics.reconnects.Inc()
			}
			renewal = true
			pause.reset()
			f.setSubscribed(true)
			logger.Infow("subscribed to new heads")
		}, notified)
		f.setSubscribed(false)
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, errUnsupported):
			logger.Infow("chain node does not support head subscriptions, polling instead", "interval", f.cfg.PollInterval)
			select {
			case <-ctx.Done():
				return
			case <-switched: // the new node may support subscriptions
			}
			continue
		}
		wait := pause.next()
		logger.Debugw("head subscription failed", "error", err, "retry", wait)
		select {
		case <-ctx.Done():
			return
		case <-switched:
			pause.reset()
		case <-time.After(wait):
		}
	}
}

// watchHeads subscribes to new heads and calls began. It then sends a zero header and each new head to notified,
// replacing any unread value. It returns an error when ctx ends, when the subscription ends, or when another node
// becomes active.
func (c *Chain) watchHeads(ctx context.Context, began func(), notified chan rpcHeader) error {
	heads := make(chan json.RawMessage, headBuffer)
	switched := c.failover.switched.Next()
	subscription, err := c.subscribe(ctx, c.failover.active(), heads)
	c.metrics.request("eth_subscribe", err)
	if err != nil {
		return err
	}
	defer subscription.Unsubscribe()
	began()
	for head := (rpcHeader{}); ; {
		select {
		case <-notified: // this is the only sender, so the send below cannot block
		default:
		}
		notified <- head
		select {
		case <-ctx.Done():
			return ctx.Err()
		case lost := <-subscription.Err():
			return fmt.Errorf("%w: the head subscription ended: %v", ErrUnreachable, lost)
		case <-switched:
			return fmt.Errorf("%w: switched to another node", ErrUnreachable)
		case text := <-heads:
			if decode(text, &head) != nil {
				head = rpcHeader{} // an unreadable head still triggers a poll
			}
		}
	}
}

// subscribe subscribes to the new heads of a node.
func (c *Chain) subscribe(ctx context.Context, n *node, heads chan<- json.RawMessage) (*rpc.ClientSubscription, error) {
	limited, cancel := context.WithTimeout(ctx, c.opts.RequestTimeout)
	defer cancel()
	client, err := n.heads.get(limited)
	if err != nil {
		return nil, classify(ctx, err)
	}
	if !client.SupportsSubscriptions() {
		return nil, errUnsupported
	}
	subscription, err := client.EthSubscribe(limited, heads, "newHeads")
	if err != nil {
		return nil, classify(ctx, err)
	}
	return subscription, nil
}

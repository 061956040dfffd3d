package tempo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/rpc"
)

// headBuffer is the room for announced heads that were not looked at yet. They
// are taken at once, so it only spares the connection's reader a wait.
const headBuffer = 16

// watchHeads keeps a subscription to new heads until ctx ends and hands each to the
// follower. It waits for another node where the connection cannot carry
// one: the follower polls in any case.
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
			case <-switched: // another node may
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

// watchHeads subscribes to new heads, calls began, and then puts the zero header into
// announced for the beginning, and each head, in place of one that is still there. It
// returns when ctx ends or, with the reason, when the subscription does or another node is
// in use.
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
		case <-notified: // nobody puts in another one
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
				head = rpcHeader{} // there is one, whatever it is
			}
		}
	}
}

// subscribe asks a node to announce new heads, which then arrive in heads.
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

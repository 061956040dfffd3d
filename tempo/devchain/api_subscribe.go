package devchain

import (
	"context"

	"github.com/ethereum/go-ethereum/rpc"
)

// NewHeads subscribes to the headers of new blocks.
func (a *ethAPI) NewHeads(ctx context.Context) (*rpc.Subscription, error) {
	return a.subscribe(ctx, func(b *block, notify func(any) error) error {
		return notify(newHeaderJSON(b))
	})
}

// Logs subscribes to the logs of new blocks that match a filter. The filter's block range is ignored.
func (a *ethAPI) Logs(ctx context.Context, filter logFilter) (*rpc.Subscription, error) {
	if err := filter.check(); err != nil {
		return nil, withCode(codeInvalidParams, err)
	}
	return a.subscribe(ctx, func(b *block, notify func(any) error) error {
		for _, l := range filter.in(b) {
			if err := notify(l); err != nil {
				return err
			}
		}
		return nil
	})
}

// subscribe calls send for every new block until the subscription ends or the chain is closed. A subscriber that falls
// too far behind is disconnected, so that it notices the gap.
func (a *ethAPI) subscribe(ctx context.Context, send func(*block, func(any) error) error) (*rpc.Subscription, error) {
	notifier, ok := rpc.NotifierFromContext(ctx)
	if !ok {
		return nil, rpc.ErrNotificationsUnsupported
	}
	sub := notifier.CreateSubscription()
	notify := func(v any) error { return notifier.Notify(sub.ID, v) }
	disconnect := func() { a.server.disconnect(ctx) }
	err := a.chain.feed.subscribe(func(blocks <-chan *block) {
		for {
			select {
			case <-sub.Err():
				return
			case b, ok := <-blocks:
				if !ok {
					return
				}
				if send(b, notify) != nil { // the connection is broken or blocked
					disconnect()
					return
				}
			}
		}
	}, disconnect)
	if err != nil {
		return nil, withCode(codeLimit, err)
	}
	return sub, nil
}

package share

import (
	"context"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/client")

// Push submits payments with their QCs to every connected validator of their committees, and waits for the answers. It
// ignores refusals, because a validator stores the QCs in any case.
func (s *Sharer) Push(ctx context.Context, network Network, byCommittee map[common.Hash][]fastpay.Payment) {
	var wg sync.WaitGroup
	for committee, payments := range byCommittee {
		messages := splitSubmits(payments)
		for _, m := range network.Members(committee) {
			if m.Peer == "" {
				continue
			}
			wg.Go(func() {
				for _, items := range messages {
					if s.submit(ctx, network, m, items) == nil {
						return
					}
				}
			})
		}
	}
	wg.Wait()
}

// submit sends one request to a validator. It returns nil if the request fails.
func (s *Sharer) submit(ctx context.Context, network Network, to p2p.MemberInfo, items []fastpay.Payment) []p2p.SubmitResult {
	results, err := network.Submit(ctx, to.Peer, items)
	if err != nil {
		logger.Debugw("sending QCs to a validator failed", "validator", to.Name, "error", err)
		return nil
	}
	s.sent.Add(float64(len(items)))
	return results
}

// splitSubmits divides items into requests that keep the limits of the submit protocol.
func splitSubmits(items []fastpay.Payment) (messages [][]fastpay.Payment) {
	const listHeader = 4
	first, size := 0, listHeader
	for i, item := range items {
		n := item.Size()
		if i > first && (i-first == fastpay.MaxPayments || size+n > fastpay.MaxMessageSize) {
			messages, first, size = append(messages, items[first:i]), i, listHeader
		}
		size += n
	}
	return append(messages, items[first:])
}

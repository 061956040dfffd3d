package client

import (
	"time"

	"github.com/allegro-p2p/allegro/client/request"
)

// linkSlack is how far a payee's clock may be ahead before the page of a request misses a prompt payment.
const linkSlack = 10 * time.Minute

// Link returns the request's link to an aggregator's page, whose URL [request.CheckPage] accepts. What its
// note was paid for an earlier request does not count there.
func (k *KeptRequest) Link(page string) string {
	since := k.Made.Add(-linkSlack)
	if !k.paidBefore.IsZero() {
		since = k.Made.Add(time.Second) // a link has whole seconds, and the earlier payment may be of this one
	}
	return request.Link(page, &k.Request, since)
}

package client

import (
	"time"

	"github.com/allegro-p2p/allegro/client/request"
)

// linkSlack is how far the payee's clock may be ahead without the checkout page missing a prompt payment.
const linkSlack = 10 * time.Minute

// Link returns the request's link on an aggregator's page. page must be a URL that [request.CheckPage] accepts. The
// page ignores payments for an earlier request with the same note.
func (k *KeptRequest) Link(page string) string {
	since := k.Made.Add(-linkSlack)
	if !k.paidBefore.IsZero() {
		since = k.Made.Add(time.Second) // a link has whole seconds, and the earlier payment may fall into the same second
	}
	return request.Link(page, &k.Request, since)
}

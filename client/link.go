package client

import (
	"time"

	"github.com/allegro-p2p/allegro/client/request"
)

// linkSlack is how far the payee's clock may be ahead without the checkout page missing a prompt payment.
const linkSlack = 10 * time.Minute

// Link returns the request's link on an aggregator's page. page must be a URL that [request.CheckPage] accepts. The
// page ignores payments for an earlier request with the same note. If the payee is one of the client's accounts, the
// link carries [Config.Shop] with that account's signature.
func (k *KeptRequest) Link(page string) string {
	since := k.Made.Add(-linkSlack)
	if !k.paidBefore.IsZero() {
		since = k.Made.Add(time.Second) // a link has whole seconds, and the earlier payment may fall into the same second
	}
	return k.shop.link(page, &k.Request, since)
}

// shopSigner adds the client's shop to links. A nil shopSigner adds nothing.
type shopSigner struct {
	shop     request.Shop
	accounts *accounts
}

func newShopSigner(c *Client) *shopSigner {
	if c.cfg.Shop == (request.Shop{}) {
		return nil
	}
	return &shopSigner{c.cfg.Shop, &c.accounts}
}

func (s *shopSigner) link(page string, r *request.Request, since time.Time) string {
	if s == nil {
		return request.Link(page, r, since)
	}
	if payee := s.accounts.signer(r.Payee); payee != nil {
		link, err := request.ShopLink(page, r, since, s.shop, payee.key)
		if err == nil {
			return link
		}
		logger.Warnw("a payment link omits the shop's name", "error", err)
	}
	return request.Link(page, r, since)
}

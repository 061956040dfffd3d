package client

import (
	"context"
	"crypto/ecdsa"

	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// NoteDelivery waits until it is known whether the payee receives the text of a payment's note or only its hash. That
// takes two round trips after [Client.Pay], so call it before closing the client. It returns [notes.Pending] if ctx
// ends first, and "" for a payment without a note or with Order.HashOnly. The error comes from the store.
func (c *Client) NoteDelivery(ctx context.Context, id fastpay.ID) (_ notes.Delivery, err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	return c.notes.Delivery(ctx, id)
}

func (c *Client) openNotes() (*notes.Post, error) {
	return notes.Open(notes.Config{
		ChainID: c.cfg.Rules.ChainID(), Store: c.cfg.Store, Registerer: c.cfg.Registerer,
		Connected: func(ctx context.Context) error { return c.replica.AwaitMembers(ctx, true) },
		Key: func(account common.Address) *ecdsa.PrivateKey {
			if w := c.accounts.signer(account); w != nil {
				return w.key
			}
			return nil
		},
	})
}

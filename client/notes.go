package client

import (
	"context"
	"crypto/ecdsa"

	"github.com/allegro-p2p/allegro/client/notes"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// NoteDelivery waits until it is known whether the text of a payment's note travels to the payee, or only its hash.
// That takes two round trips from [Client.Pay]: ask before you close the client. It returns [notes.Pending] if ctx
// ends before, and "" for a payment without a note or with Order.HashOnly. The error is the store's.
func (c *Client) NoteDelivery(ctx context.Context, id fastpay.ID) (notes.Delivery, error) {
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

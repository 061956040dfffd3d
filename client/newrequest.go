package client

import (
	"cmp"

	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// NewRequest returns a payment request for the first account. Store it with [Requests.Add]. The request lists this
// peer's addresses, which no network file has, and then those of validators. expires is in chain seconds, or 0 for no
// expiry.
func (c *Client) NewRequest(asset common.Address, amount uint256.Int, note string, expires uint64) request.Request {
	return c.newRequest(c.address, asset, amount, note, expires)
}

// NewRequestTo is [Client.NewRequest] for any of the client's accounts. A note must be unique among the open requests
// of all accounts. The error wraps [ErrUnknownAccount].
func (c *Client) NewRequestTo(account, asset common.Address, amount uint256.Int, note string, expires uint64) (request.Request, error) {
	if err := c.checkAccount(account); err != nil {
		return request.Request{}, err
	}
	return c.newRequest(account, asset, amount, note, expires), nil
}

func (c *Client) newRequest(payee, asset common.Address, amount uint256.Int, note string, expires uint64) request.Request {
	addrs := c.node.Addrs()
	for _, m := range c.cfg.Node.Members {
		addrs = append(addrs, m.Addrs...)
	}
	return request.Request{
		Network: c.cfg.Node.NetworkDigest, Payee: payee, Asset: asset, Amount: amount, Note: note, Expires: expires,
		Peers: request.ChoosePeers(addrs),
	}
}

// OrderOf returns the order that pays a request in full from the first account. An error means that the request must
// not be paid; see [request.Payer]. [Client.PayRequest] also takes earlier payments into account.
func (c *Client) OrderOf(r *request.Request) (Order, error) {
	return c.OrderFrom(common.Address{}, r)
}

// OrderFrom is [Client.OrderOf] for any of the client's accounts. The zero address selects the first.
func (c *Client) OrderFrom(account common.Address, r *request.Request) (Order, error) {
	payer := request.Payer{Network: c.cfg.Node.NetworkDigest, Account: cmp.Or(account, c.address), Clock: uint64(max(c.cfg.Now().Unix(), 0))}
	for _, a := range c.cfg.Rules.Assets() {
		payer.Assets = append(payer.Assets, a.Address)
	}
	c.replica.Read(func(b *fastpay.Board) { payer.ChainTime = b.Finalized().Time })
	if err := payer.Check(r); err != nil {
		return Order{}, err
	}
	return Order{From: account, To: r.Payee, Asset: r.Asset, Amount: r.Amount, Note: r.Note, HashOnly: true, Parents: Parents{Auto: true}}, nil
}

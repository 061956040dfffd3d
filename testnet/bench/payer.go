package bench

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// payer is an account in a ring of accounts that pay their successors.
type payer struct {
	peer     string // that holds it
	wallet   Wallet
	address  common.Address
	notified bool   // its payments are delivered to a listener
	payee    *payer // its successor; in an existing network, only the address is set
	payees   int    // see [Config.Payees]
	order    client.Order

	turns               atomic.Uint64 // calls of nextPayee
	certified, received atomic.Uint64 // numbers of certified payments from and to it
	lastQC              atomic.Int64  // of its own payments, in Unix nanoseconds
}

// nextPayee returns the following accounts in turn. It starts with the second, because the first payment went to the first.
func (p *payer) nextPayee() *payer {
	payee := p.payee
	for range p.turns.Add(1) % uint64(max(p.payees, 1)) {
		payee = payee.payee
	}
	return payee
}

func (p *payer) pay(ctx context.Context, payee *payer, parents client.Parents) (fastpay.ID, error) {
	order := p.order
	order.To, order.Parents = payee.address, parents
	return p.wallet.Pay(ctx, order)
}

func (p *payer) countCertified(payee *payer) {
	p.lastQC.Store(time.Now().UnixNano())
	p.certified.Add(1)
	payee.received.Add(1)
}

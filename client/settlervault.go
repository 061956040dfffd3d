package client

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

// vaultPayer settles payments with calls of the vault. The fees come from the balance outside, which no payment can promise.
type vaultPayer struct {
	c     *Client
	vault *vault.Client
}

func (p *vaultPayer) settle(ctx context.Context, lanes []lateLane) error {
	var wanted []*fastpay.QC
	for _, lane := range lanes {
		for _, tx := range lane.payments {
			if qc := p.qc(ctx, tx.ID()); qc != nil {
				wanted = append(wanted, qc)
			}
		}
	}
	s, err := p.vault.Settle(ctx, wanted, p.qc)
	if s == nil {
		return err
	}
	for _, r := range s.Payments {
		if r.Status == vault.Settled {
			p.c.metrics.selfSettled.Inc()
		} else if r.Status == vault.Unsettled && r.Wanted && err == nil {
			err = fmt.Errorf("payment %s: %s", r.ID, r.Reason)
		}
	}
	return err
}

// qc implements [vault.QCSource].
func (p *vaultPayer) qc(_ context.Context, id fastpay.ID) (qc *fastpay.QC) {
	p.c.replica.Read(func(b *fastpay.Board) { qc, _ = b.QC(id) })
	return qc
}

func (p *vaultPayer) balance(ctx context.Context) (uint256.Int, error) {
	return p.vault.Outside(ctx, p.c.cfg.SelfSettlement.feeToken(), p.c.address)
}

package main

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/webhook"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// prove verifies a payment by its QC. An ordinary transfer has no QC and is looked up on the chain.
func (s *shop) prove(ctx context.Context, d *orders.Document) error {
	if d.Transfer == nil {
		_, err := webhook.Prove(s.rules, s.payee, d)
		return err
	}
	if s.chain == nil {
		return errors.New("a transfer has no QC: start this receiver with -chain")
	}
	found, err := s.chain.Received(ctx, tempo.ReceivedFilter{Payees: []common.Address{s.payee}, First: d.Transfer.Block, Last: d.Transfer.Block, InVault: true})
	if err != nil {
		return err
	}
	for _, r := range found {
		t := orders.Transfer{TxHash: r.TxHash, LogIndex: r.LogIndex, Block: r.Block.Number, Memo: r.Memo}
		if t == *d.Transfer && t.ID().Hex() == d.TxID && r.From.Hex() == d.Payer && r.Token.Hex() == d.Asset && r.Amount.Dec() == d.Amount {
			if _, inLane := s.rules.LaneOf(r.Sender, r.NonceKey); inLane { // otherwise its QC could be presented as a second order
				return errors.New("an Allegro payment must come with its QC")
			}
			return nil
		}
	}
	return errors.New("the chain has no such transfer")
}

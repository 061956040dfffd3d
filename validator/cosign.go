package validator

import (
	"context"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/validator/internal/settle"
)

// cosigner creates and collects the validators' signatures of a vault's settlement batches (section 11). It stores
// nothing, because such a signature only repeats votes and QCs that are already on disk.
type cosigner struct{ v *Validator }

var _ p2p.Cosigner = cosigner{}

// Cosign implements [p2p.Cosigner].
func (s cosigner) Cosign(ctx context.Context, c *fastpay.Committee, list []fastpay.ID) ([64]byte, error) {
	seat := s.v.engine.seats.of(c.ID())
	if seat == nil {
		return [64]byte{}, ErrNoSeat
	}
	unknown := list
	err := s.v.replica.Wait(ctx, func(b *fastpay.Board) bool {
		for len(unknown) > 0 && b.MayCosign(c, seat.index, unknown[0]) {
			unknown = unknown[1:]
		}
		return len(unknown) == 0
	})
	if err != nil {
		return [64]byte{}, fmt.Errorf("payment %s has neither a vote of this validator nor a QC: %w", unknown[0], err)
	}
	if _, reason := s.v.MaySign(c.ID()); reason != nil {
		return [64]byte{}, reason
	}
	if s.v.caps.payments == nil {
		return s.v.caps.vaultSigner.SignList(ctx, c, list)
	}
	var batch SettlementBatch
	if s.v.replica.Read(func(b *fastpay.Board) { batch, err = settlementBatch(b, seat.index, list) }); err != nil {
		return [64]byte{}, err
	}
	return s.v.caps.payments.SignSettlement(ctx, c, batch)
}

// settlementBatch collects the evidence that a [PaymentSigner] requires.
func settlementBatch(b *fastpay.Board, self int, list []fastpay.ID) (batch SettlementBatch, err error) {
	covered := make(map[fastpay.ID]bool)
	for _, id := range list {
		tx, held := b.Tx(id)
		if !held {
			return batch, fmt.Errorf("payment %s has been evicted", id)
		}
		if batch.Payments = appendEnvelopes(batch.Payments, tx); b.Voted(id, self) || covered[id] {
			continue
		}
		qc, between := b.Certification(id)
		if qc == nil {
			return batch, fmt.Errorf("the QC that certifies payment %s has been evicted", id)
		}
		batch.QCs, batch.Between = append(batch.QCs, qc), appendEnvelopes(batch.Between, between...)
		for _, successor := range append(between, qc.Tx()) {
			covered[successor.ID()] = true
		}
	}
	return batch, nil
}

// collect asks all validators to sign a batch, and returns the first signatures that reach a quorum.
func (s cosigner) collect(ctx context.Context, own settle.Seat, list []fastpay.ID) (vaultlist.Signatures, error) {
	type answer struct {
		signer    int
		signature [64]byte
		err       error
	}
	c := own.Committee
	ctx, cancel := context.WithTimeout(ctx, s.v.cfg.Settlement.BlockTime)
	defer cancel()
	answers := make(chan answer, c.Len())
	for i := range c.Len() {
		go func() {
			a := answer{signer: i}
			if i != own.Index {
				a.signature, a.err = s.v.node.Cosign(ctx, c, i, list)
			} else if a.signature, a.err = s.Cosign(ctx, c, list); a.err == nil && !c.VerifyList(i, list, a.signature) {
				a.err = errors.New("the signer's signature of a settlement batch does not verify")
			}
			answers <- a
		}()
	}
	signatures := make(vaultlist.Signatures)
	var refusals []error
	for signed, possible := uint64(0), c.Total(); signed < c.Quorum(); {
		a := <-answers
		if a.err == nil {
			signatures[a.signer] = a.signature
			signed += c.Weight(a.signer)
			continue
		}
		refusals = append(refusals, a.err)
		if possible -= c.Weight(a.signer); possible < c.Quorum() {
			return nil, fmt.Errorf("no quorum signed the settlement batch: %w", errors.Join(refusals...))
		}
	}
	return signatures, nil
}

package simulator

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/allegro-p2p/allegro/validator/signer"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const checkGuard = "a signer refuses exactly the conflicting votes"

// guardedSigner is a signer on another host, whose record no fault of the validator affects.
type guardedSigner struct {
	witnessedSigner
	guard *signer.Guard
}

// newSigner returns the signer for a validator's current boot.
func (w *world) newSigner(h *host) validator.Signer {
	key := h.boot().voteKey
	s := guardedSigner{witnessedSigner: witnessedSigner{validator.NewKeySigner(key), w, h, h.boot()}}
	if !w.hasOperations() || h.original != nil {
		return s.witnessedSigner
	}
	var err error
	if h.record == nil {
		h.record, err = replica.OpenStore("/signer", vfs.NewMem())
	}
	if w.must(err) && w.must(signer.Init(key, h.record)) {
		s.guard, err = signer.NewGuard(key, h.record, time.Now)
		w.must(err)
	}
	return s
}

func (s guardedSigner) SignPayments(ctx context.Context, c *fastpay.Committee, payments []fastpay.Envelope) ([]byte, error) {
	var ids []fastpay.ID
	for i := range payments {
		ids = append(ids, c.TxID(&payments[i]))
	}
	root, err := c.BatchRoot(ids)
	if err := errors.Join(err, s.witness(ctx, c.ID(), root), s.powered()); err != nil {
		return nil, err
	}
	signature, err := s.guard.SignPayments(ctx, c, payments)
	if s.checkAnswer(err); err == nil {
		s.intrude(ctx, c, payments[0], newDice(s.world.seed, root.Big().Uint64()))
	}
	return signature, err
}

func (s guardedSigner) SignSettlement(ctx context.Context, c *fastpay.Committee, batch validator.SettlementBatch) (signature [64]byte, err error) {
	if err = s.powered(); err == nil {
		signature, err = s.guard.SignSettlement(ctx, c, batch)
		s.checkAnswer(err)
	}
	return signature, err
}

func (s guardedSigner) powered() error {
	if s.boot.off.Load() {
		return errors.New("the validator has lost power")
	}
	return nil
}

// checkAnswer checks that the guard has not refused a validator with an intact disk, whatever payers have sent.
func (s guardedSigner) checkAnswer(err error) {
	s.world.locked(func() {
		if s.world.result.counts["requests to signers"]++; err != nil && s.host.rolledBack.IsZero() {
			s.world.failLocked(checkGuard, "%s: %v", s.host.name, err)
		}
	})
}

// intrude requests a signature for a rival of a payment that is still valid, as an intruder on the validator's host would.
func (s guardedSigner) intrude(ctx context.Context, c *fastpay.Committee, rival fastpay.Envelope, d dice) {
	if rival.ValidBefore <= chainNow() {
		return
	}
	rival.Recipient, rival.Restart = newAddress(d), pick(d, rival.Restart, chainNow(), rival.ValidBefore)
	_, vote := s.guard.SignPayments(ctx, c, []fastpay.Envelope{rival})
	_, settlement := s.guard.SignSettlement(ctx, c, validator.SettlementBatch{Payments: []fastpay.Envelope{rival}})
	if vote == nil || settlement == nil {
		s.world.fail(checkGuard, "the signer of %s has signed a second payment for a slot", s.host.name)
	}
}

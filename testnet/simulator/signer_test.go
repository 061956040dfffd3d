package simulator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
)

const checkSigning = "validators sign only when they may"

// signedRoot is the root of a batch of votes.
type signedRoot struct {
	by              *host
	committee, root common.Hash
}

// signing is a validator's request for a signature.
type signing struct {
	at        time.Time
	withdrawn bool // the validator's store failed before the signer answered, so the votes must not be sent
	powerless bool // the validator had lost power, so its last sync went to a disk that no restart reads
}

// witnessedSigner records and checks the votes that one boot of a validator signs. It can be slow, like a remote signer.
type witnessedSigner struct {
	*validator.KeySigner
	world *world
	host  *host
	boot  *boot
}

func (s witnessedSigner) SignBatch(ctx context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error) {
	if err := s.witness(ctx, committee, root); err != nil {
		return nil, err
	}
	return s.KeySigner.SignBatch(ctx, committee, count, root)
}

func (s witnessedSigner) SignVaultVotes(ctx context.Context, c *fastpay.Committee, count int, root common.Hash) ([]byte, error) {
	if err := s.witness(ctx, c.ID(), root); err != nil {
		return nil, err
	}
	return s.KeySigner.SignVaultVotes(ctx, c, count, root)
}

func (s witnessedSigner) witness(ctx context.Context, committee, root common.Hash) error {
	w, h, request := s.world, s.host, &signing{at: time.Now(), powerless: s.boot.off.Load()}
	var delay time.Duration
	w.locked(func() {
		if problem := w.signingFault(h, w.epochOf(committee)); problem != "" && !s.boot.off.Load() {
			w.failLocked(checkSigning, "%s signs votes, although %s", h.name, problem)
		}
		key := signedRoot{h, committee, root}
		if earlier := w.payments.roots[key]; earlier == nil || earlier.withdrawn || earlier.powerless {
			w.payments.roots[key] = request
		}
		if since := time.Now().Add(-w.viewLag()); h.awake(since, time.Now()) {
			h.decidedAt = w.chain.heightAt(since) // viewLag includes the finality lag
		}
		delay = h.signerDelay
	})
	if h.original != nil {
		return errors.New("the votes of a clone would convict the original")
	}
	if h.signs.Notify(); delay == 0 {
		return nil
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return ctx.Err()
	}
	failed := s.boot.store.Failed() != nil
	time.Sleep(time.Millisecond) // the validator notices the failure meanwhile
	w.locked(func() { request.withdrawn = failed })
	return nil
}

// signingFault returns a rule of section 4.4 that forbids a validator to sign now, or "". mu must be held.
func (w *world) signingFault(h *host, e *epoch) string {
	b, node, now := h.boot(), h.node.Load(), time.Now()
	wasUp := func(i int) bool { return e.members[i].dishonest || e.members[i].ran(b.from, now) }
	switch {
	case h.original != nil && h.original.sound(b.from.Add(-time.Second), now):
		return "it is a clone of " + h.original.name
	case !isQuorum(e.committee, wasUp):
		return "no quorum has been running since it started"
	case !b.abstains[e].IsZero() && now.Sub(b.abstains[e]) > time.Second:
		return "it has received a vote of its own that its disk has lost"
	case node != nil && node.mode == rewound && node.height-min(node.height, w.finalityLag) < h.decidedAt:
		return "its node is behind the blocks of its earlier votes"
	}
	return ""
}

// noteLostVote records whether a validator has received a vote that it signed after the backup from which it was
// restored. mu must be held.
func (w *world) noteLostVote(h *host, p *payment, vote *fastpay.Certificate) {
	request, b := w.payments.roots[signedRoot{h, p.CommitteeID, vote.Root()}], h.boot()
	if request != nil && p.seen.After(h.backedUp) && request.at.Before(h.rolledBack) && b.abstains[p.epoch].IsZero() {
		b.abstains[p.epoch] = time.Now()
	}
}

// checkStoredVotes checks that validators have signed the votes that they had stored when they crashed. It recognizes
// those that were alone in their batch.
func (w *world) checkStoredVotes() {
	w.locked(func() {
		for _, p := range w.payments.all {
			root, err := p.epoch.committee.BatchRoot([]fastpay.ID{p.id})
			if err != nil {
				w.failLocked(checkSimulator, "%v", err)
			}
			for signer, h := range p.epoch.members {
				request := w.payments.roots[signedRoot{h, p.CommitteeID, root}]
				if request == nil || request.powerless || p.votes[signer] != nil || !h.rolledBack.IsZero() || h.dishonest {
					continue
				}
				i := slices.IndexFunc(h.boots, func(b *boot) bool { return b.from.After(request.at) })
				if i < 0 {
					continue
				}
				from := h.boots[i].from.Add(15 * time.Second)
				if due := from.Add(2 * time.Second); w.calm(from, due) && due.Before(time.Now()) && due.Before(timeOf(p.ValidBefore)) && w.pendingAt(due)(p) {
					w.failLocked(checkSigning, "%s has not signed its stored vote for %s after its restart", h.name, w.describe(p))
				}
			}
		}
	})
}

// delaySigner makes a validator's signer slow, and waits a few seconds for its next request.
func (w *world) delaySigner(h *host, delay time.Duration) {
	signs := h.signs.Next()
	w.locked(func() { h.signerDelay = delay })
	select {
	case <-signs:
		w.count("slow signatures")
	case <-time.After(5 * time.Second):
	}
	w.locked(func() { h.signerDelay = 0 })
}

// clonedValidator starts a second validator with the vote key of a running one.
func clonedValidator(w *world, e event, _ dice) {
	original := w.host(e.target)
	if !w.hold(original.operating) {
		return
	}
	defer func() { <-original.operating }()
	var clone *host
	w.locked(func() {
		if !original.dishonest {
			clone = w.addValidator(e.name("clone"))
			clone.original, clone.voteKey, clone.dishonest = original, original.boot().voteKey, true
		}
	})
	if clone == nil {
		return
	}
	w.enact(patron, transfer(w.feeToken, addressOf(clone.account), ample))
	first := original.boot()
	mayExit := first.mayExit.Load()
	// A validator that has yet to recover cannot know that it is the original. One that signs must keep running.
	recovering := !w.maySign(original)
	if recovering {
		first.mayExit.Store(true)
	}
	w.powerOn(clone)
	began := time.Now()
	w.sleep(max(e.length, 5*time.Second))
	w.locked(func() {
		if clone.boot().ctx.Err() == nil && w.calm(began.Add(-time.Second), time.Now()) && len(w.epochs) == 1 {
			w.failLocked(checkSigning, "the clone of %s is still running", original.name)
		}
	})
	w.powerOff(clone)
	// If it is still recovering, it would exit later, because the clone has not closed its connection.
	if recovering && !w.maySign(original) || first.ctx.Err() != nil {
		w.powerOff(original)
		w.powerOn(original)
	} else {
		first.mayExit.Store(mayExit)
	}
}

// maySign reports whether a validator is running and may sign for the first committee.
func (w *world) maySign(h *host) (may bool) {
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		_, reason := p.Validator.MaySign(w.rules.Committees()[0].ID())
		may = reason == nil
	})
	return may
}

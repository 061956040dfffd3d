package simulator

import (
	"context"
	"crypto/ecdsa"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/crypto"
)

const checkRetry = "refused payments are retried"

// hastyKind occurs in the seeds with abuse, where its payments compete for the validators' pools.
var hastyKind = kind{name: "hasty payer", run: hastyPayer}

// hastyPayer sends payments before they are valid, and never repeats them: the first before its account has money, and
// later ones before their predecessors.
func hastyPayer(w *world, e event, d dice) {
	s := w.newStranger(e.name("hasty"))
	if s == nil {
		return
	}
	defer s.close()
	key := crypto.ToECDSAUnsafe(crypto.Keccak256([]byte(e.name("hasty"))))
	last := w.signSmall(d, key, nil)
	s.submitToAll(last)
	if last == nil || !w.act(w.richWallet(), "payment", func(ctx context.Context, c *client.Client) error {
		id, err := c.Pay(ctx, orderOf(addressOf(key), dollar))
		if err == nil {
			_, err = c.Wait(ctx, id, fastpay.StageFinalized)
		}
		return err
	}) {
		return
	}
	for end := time.Now().Add(e.length); w.expectRetry(last) && time.Now().Before(end); {
		prev := w.signSmall(d, key, last)
		if last = w.signSmall(d, key, prev); prev == nil || last == nil {
			return
		}
		s.submitToAll(last)
		w.sleep(between(d, 3*time.Second, 8*time.Second))
		s.submitToAll(prev)
	}
}

// signSmall signs a long-lived payment of a cent that follows prev, if that is not nil.
func (w *world) signSmall(d dice, key *ecdsa.PrivateKey, prev *payment) *payment {
	env := w.invent(d, key, 0)
	if prev != nil {
		env.Seq, env.Prev, env.Restart = prev.Seq+1, prev.id, prev.Restart
	}
	env.Amount.SetUint64(cent)
	env.Recipient, env.Parents, env.Payout = addressOf(w.bystanders[0]), nil, false
	w.locked(func() { env.ValidBefore = w.finalTime() + w.maxLife - w.seconds(1) })
	return w.sign(key, env)
}

// submitToAll does nothing if p is nil.
func (s *stranger) submitToAll(p *payment) {
	if p == nil {
		return
	}
	for _, h := range s.world.honest(p2p.RoleValidator) {
		s.submit(h, &wirePayment{Tx: p.tx.Encode()})
	}
}

// expectRetry checks that a payment which has just become valid gets a quorum's votes, and reports whether it has.
func (w *world) expectRetry(p *payment) (certified bool) {
	if !w.sleep(3 * time.Second) {
		return false
	}
	w.locked(func() {
		now := time.Now()
		switch certified = p.isCertifiable(); {
		case certified:
			w.result.counts["retried payments"]++
		case !w.calm(w.began, now), !w.wealthy(), w.perPayer != noPayerLimit, len(w.epochs) > 1:
		case w.chain.disturbed(w.began, now), w.isFlooded(w.began, now), now.After(timeOf(p.ValidBefore - w.minSettle)):
		case w.balance(p.Sender) < 2*p.debit():
		case p.Seq == 0 && isBefore(w.abused, now): // penniless payments displace each other
		default:
			w.failLocked(checkRetry, "%s has become valid, but has no quorum", w.describe(p))
		}
	})
	return certified
}

package p2p

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// ownMessage marks a message that this node publishes. The role built it from verified values, so it is not verified
// again. It is not passed to the sink either, which would report it as known.
type ownMessage struct{}

// validator returns the function that validates a topic's messages before they are forwarded. It runs on pubsub's
// validation workers.
func (g *gossipRouter) validator(r *committeeTopics, kind gossip.Kind) pubsub.ValidatorEx {
	m := &g.metrics.gossip.Topics[kind]
	return func(ctx context.Context, from PeerID, msg *pubsub.Message) pubsub.ValidationResult {
		switch msg.ValidatorData.(type) {
		case gossip.Forwarded:
			return pubsub.ValidationAccept
		case ownMessage:
			g.tails.publish(func() Heard { return newHeard(r.committee, kind, from, msg, time.Now(), true, nil) })
			return pubsub.ValidationAccept
		}
		if !g.budget.Allow(from, 0) {
			return pubsub.ValidationIgnore // it was queued before the debt arose
		}
		began := time.Now()
		origin, err := g.check(r.committee, kind, from, msg.GetData())
		m.Validation.Observe(time.Since(began).Seconds())
		if ctx.Err() != nil {
			return pubsub.ValidationIgnore // the node is stopping, so err may not be the sender's fault
		}
		g.tails.publish(func() Heard { return newHeard(r.committee, kind, from, msg, began, false, err) })
		if err == nil {
			// If the selective forwarding fails, pubsub forwards the message to the whole mesh.
			if r.redundant(kind, from, origin, g.random) && g.forwardToObservers(ctx, r, kind, msg) == nil {
				msg.ValidatorData = gossip.Redundant{}
				return pubsub.ValidationIgnore
			}
			return pubsub.ValidationAccept
		}
		g.budget.Charge(from, gossip.Cost(len(msg.GetData()), err))
		if code := fastpay.Classify(err).Code; code != "" {
			g.metrics.gossip.Rejected.WithLabelValues(kind.String(), string(code)).Inc()
		}
		result := gossip.Verdict(err)
		if result == pubsub.ValidationReject {
			log.Debugw("rejected gossip", "topic", kind.String(), "from", from, "err", err)
		}
		return result
	}
}

func newHeard(c *fastpay.Committee, kind gossip.Kind, from PeerID, msg *pubsub.Message, at time.Time, own bool, err error) Heard {
	data := msg.GetData()
	if value, _, _, err := gossip.SplitPayload(data); err == nil {
		data = value
	}
	return Heard{
		At: at, Topic: msg.GetTopic(), Kind: kind.String(), Committee: c.ID(), ID: [gossip.MessageIDLen]byte([]byte(gossip.MessageID(msg.Message))),
		From: from, Own: own, Data: data, Verdict: fastpay.Classify(err).Verdict, Problem: err,
	}
}

// check verifies a message and passes it to the sink. After a panic, which is a local bug, the message is ignored.
func (g *gossipRouter) check(c *fastpay.Committee, kind gossip.Kind, from PeerID, data []byte) (origin provenance, err error) {
	defer func() {
		if p := recover(); p != nil {
			log.Errorw("panic while validating gossip", "topic", kind.String(), "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("%w: panic: %v", fastpay.TemporaryUnavailable, p)
		}
	}()
	origin.author = noAuthor
	var extra []byte
	data, origin.reached, extra, err = gossip.SplitPayload(data)
	if err != nil {
		return origin, err
	}
	switch kind {
	case gossip.Tx:
		err = g.checkPayments(c, from, data)
	case gossip.Cert:
		origin.author, err = g.checkVotes(c, from, data)
	case gossip.Head:
		// A validator that restarts with a lagging node sends older Heads than before.
		err = g.checkHead(c, from, data)
		if (err == nil || errors.Is(err, fastpay.ErrKnown)) && g.lacks.record(c, from, data, decodeLacks(extra)) {
			g.changed()
		}
	case gossip.Evidence:
		err = g.checkEvidence(c, from, data)
	}
	return origin, err
}

func (g *gossipRouter) checkHead(c *fastpay.Committee, from PeerID, data []byte) error {
	h, err := g.rules.ParseHead(data)
	if err := inTopic(c, err, h); err != nil {
		return err
	}
	return g.sink.GossipHead(from, h)
}

func (g *gossipRouter) checkEvidence(c *fastpay.Committee, from PeerID, data []byte) error {
	e, err := g.rules.ParseEvidence(data)
	if err := inTopic(c, err, e); err != nil {
		return err
	}
	if evidenceHasEscapes(e) {
		return errEscapes
	}
	return g.sink.GossipEvidence(from, e)
}

// checkPayments verifies a tx message. If one payment can never be valid, the sink receives none of them, because an
// honest peer would not have sent the message.
func (g *gossipRouter) checkPayments(c *fastpay.Committee, from PeerID, data []byte) error {
	items, err := fastpay.SplitPayments(data)
	if err != nil {
		return err
	}
	payments, errs := g.verify.payments(items)
	good := payments[:0]
	for i, p := range payments {
		if errs[i] = inTopic(c, errs[i], p.Tx); errs[i] == nil {
			good = append(good, p)
		} else if fastpay.Classify(errs[i]).Verdict == fastpay.VerdictReject {
			return errs[i]
		}
	}
	if slices.ContainsFunc(good, paymentHasEscapes) {
		return errEscapes
	}
	if g.wallet {
		return gossip.Worst(errs) // only a Tail reads these; the wallet's own payments arrive on the follow stream
	}
	results := g.deliver(from, good)
	for _, p := range good {
		g.subscribers.flushEarly(p.Tx)
	}
	for i := range errs {
		if errs[i] == nil {
			errs[i], results = results[0], results[1:]
		}
	}
	worst := gossip.Worst(errs)
	for _, err := range errs {
		if worst == nil && err != nil && !errors.Is(err, fastpay.ErrKnown) {
			g.budget.Charge(from, 1) // one new payment must not make the others free
		}
	}
	return worst
}

// deliver passes payments to the sink and returns one result per payment.
func (g *gossipRouter) deliver(from PeerID, payments []fastpay.Payment) []error {
	if g.sink.payments != nil && len(payments) > 0 {
		errs := g.sink.payments.GossipPayments(from, payments)
		if len(errs) != len(payments) {
			panic(fmt.Sprintf("sink returned %d errors for %d payments", len(errs), len(payments)))
		}
		return errs
	}
	errs := make([]error, len(payments))
	for i, p := range payments {
		errs[i] = g.sink.GossipPayment(from, p)
	}
	return errs
}

// checkVotes verifies a vote batch and returns its signer index.
func (g *gossipRouter) checkVotes(c *fastpay.Committee, from PeerID, data []byte) (author int, err error) {
	began := time.Now()
	b, err := g.verify.ParseBatch(data)
	g.metrics.certVerify.Observe(time.Since(began).Seconds())
	if err := inTopic(c, err, b); err != nil {
		g.metrics.certInvalid.WithLabelValues(string(fastpay.Classify(err).Code)).Inc()
		return noAuthor, err
	}
	if g.wallet {
		return b.Signer(), nil
	}
	err = g.sink.GossipBatch(from, b)
	if err == nil {
		g.subscribers.relayVotes(b)
	}
	return b.Signer(), err
}

// inTopic returns err if it is not nil. Otherwise it returns an error if v belongs to another committee than its topic,
// which no honest peer causes.
func inTopic(c *fastpay.Committee, err error, v interface{ CommitteeID() common.Hash }) error {
	if err != nil {
		return err
	}
	if v.CommitteeID() != c.ID() {
		return fmt.Errorf("%w: message of committee %s in a topic of %s", fastpay.InvalidFormat, v.CommitteeID(), c.ID())
	}
	return nil
}

package p2p

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// ownMessage marks what this node publishes: the role made it from verified values,
// so that it is neither verified again nor shown to the sink, whose state would call
// it known.
type ownMessage struct{}

// settledMessage marks a message that was taken and is not forwarded, since all have it.
type settledMessage struct{}

// validator returns the function that decides on a topic's messages before they are
// forwarded. It runs on pubsub's validation workers.
func (g *gossip) validator(r *room, kind topicKind) pubsub.ValidatorEx {
	m := &g.metrics.gossip[kind]
	return func(ctx context.Context, from PeerID, msg *pubsub.Message) pubsub.ValidationResult {
		if _, own := msg.ValidatorData.(ownMessage); own {
			g.tails.tell(func() Heard { return heard(r.committee, kind, from, msg, time.Now(), true, nil) })
			return pubsub.ValidationAccept
		}
		began := time.Now()
		came, err := g.check(r.committee, kind, from, msg.GetData())
		m.validation.Observe(time.Since(began).Seconds())
		if ctx.Err() != nil {
			return pubsub.ValidationIgnore // the node stops: its answer is no judgement
		}
		g.tails.tell(func() Heard { return heard(r.committee, kind, from, msg, began, false, err) })
		if err == nil {
			if r.settled(kind, from, came, g.chance) {
				msg.ValidatorData = settledMessage{}
				return pubsub.ValidationIgnore
			}
			return pubsub.ValidationAccept
		}
		if code := fastpay.Classify(err).Code; code != "" {
			g.metrics.rejected.WithLabelValues(kind.String(), string(code)).Inc()
		}
		result := verdict(err)
		if result == pubsub.ValidationReject {
			log.Debugw("rejected gossip", "topic", kind.String(), "from", from, "err", err)
		}
		return result
	}
}

// heard describes a message for those who read along.
func heard(c *fastpay.Committee, kind topicKind, from PeerID, msg *pubsub.Message, at time.Time, own bool, err error) Heard {
	data := msg.GetData()
	if value, _, _, err := splitPayload(data); err == nil {
		data = value
	}
	return Heard{
		At: at, Topic: msg.GetTopic(), Kind: kind.String(), Committee: c.ID(), ID: [messageIDLen]byte([]byte(messageID(msg.Message))),
		From: from, Own: own, Data: data, Verdict: fastpay.Classify(err).Verdict, Problem: err,
	}
}

// check verifies a message and hands it to the sink. A panic is a fault of this peer: the
// message is ignored.
func (g *gossip) check(c *fastpay.Committee, kind topicKind, from PeerID, data []byte) (came provenance, err error) {
	defer func() {
		if p := recover(); p != nil {
			log.Errorw("panic while validating gossip", "topic", kind.String(), "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("%w: panic: %v", fastpay.TemporaryUnavailable, p)
		}
	}()
	came.author = nobody
	var beside []byte
	data, came.reached, beside, err = splitPayload(data)
	if err != nil {
		return came, err
	}
	came.author, err = topics[kind].check(g, c, from, data)
	if kind == topicHead && err == nil && g.lacks.hear(c, from, data, decodeLacks(beside)) {
		g.changed()
	}
	return came, err
}

// checkHead verifies a member's view of the chain.
func (g *gossip) checkHead(c *fastpay.Committee, from PeerID, data []byte) (author int, err error) {
	h, err := g.rules.ParseHead(data)
	if err := inTopic(c, err, h); err != nil {
		return nobody, err
	}
	return nobody, g.sink.GossipHead(from, h)
}

// checkEvidence verifies the proof of an offence.
func (g *gossip) checkEvidence(c *fastpay.Committee, from PeerID, data []byte) (author int, err error) {
	e, err := g.rules.ParseEvidence(data)
	if err := inTopic(c, err, e); err != nil {
		return nobody, err
	}
	return nobody, g.sink.GossipEvidence(from, e)
}

// checkPayments verifies a tx message. The sink sees none of its payments if one of
// them can never be valid: whoever verified them would not have sent that.
func (g *gossip) checkPayments(c *fastpay.Committee, from PeerID, data []byte) (author int, err error) {
	items, err := fastpay.SplitPayments(data)
	if err != nil {
		return nobody, err
	}
	payments, errs := g.verify.payments(items)
	good := make([]fastpay.Payment, 0, len(payments))
	for i, p := range payments {
		if errs[i] = inTopic(c, errs[i], p.Tx); errs[i] == nil {
			good = append(good, p)
		} else if fastpay.Classify(errs[i]).Verdict == fastpay.VerdictReject {
			return nobody, errs[i]
		}
	}
	if g.wallet {
		return nobody, worst(errs) // somebody reads along; the wallet is told of its own payments
	}
	judged := g.take(from, good)
	for _, p := range good {
		g.followers.learned(p.Tx)
	}
	for i := range errs {
		if errs[i] == nil {
			errs[i], judged = judged[0], judged[1:]
		}
	}
	return nobody, worst(errs)
}

// take hands payments to the sink, and returns its word on each.
func (g *gossip) take(from PeerID, payments []fastpay.Payment) []error {
	if all, ok := g.sink.(PaymentsSink); ok && len(payments) > 0 {
		errs := all.GossipPayments(from, payments)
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

// checkVotes verifies a member's votes, and returns that member's index.
func (g *gossip) checkVotes(c *fastpay.Committee, from PeerID, data []byte) (author int, err error) {
	began := time.Now()
	b, err := g.verify.ParseBatch(data)
	g.metrics.certVerify.Observe(time.Since(began).Seconds())
	if err := inTopic(c, err, b); err != nil {
		g.metrics.certInvalid.WithLabelValues(string(fastpay.Classify(err).Code)).Inc()
		return nobody, err
	}
	if g.wallet {
		return b.Signer(), nil
	}
	err = g.sink.GossipBatch(from, b)
	if err == nil {
		g.followers.relayVotes(b)
	}
	return b.Signer(), err
}

// inTopic returns err, or else an error if a verified value is of another committee
// than its topic: no honest peer publishes it there.
func inTopic(c *fastpay.Committee, err error, v interface{ CommitteeID() common.Hash }) error {
	if err != nil {
		return err
	}
	if v.CommitteeID() != c.ID() {
		return fmt.Errorf("%w: message of committee %s in a topic of %s", fastpay.InvalidFormat, v.CommitteeID(), c.ID())
	}
	return nil
}

package simulator

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	abuser "github.com/allegro-p2p/allegro/testnet/internal/flood"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

const checkReleases = "peers of earlier releases are handled as specified"

// visitor is a peer that is connected to a single validator. Other peers receive its messages only by forwarding.
type visitor struct {
	*flaws
	host   *host
	target *testnet.Peer
	raw    *p2ptest.Raw
}

// sendSelectively has visitors send valid messages to single validators. They use the key of a dishonest validator, if
// there is one.
func (w *world) sendSelectively(name string, d dice) {
	honest := w.honest(p2p.RoleValidator)
	if !w.isUndisturbed() || len(honest) < 2 {
		return
	}
	order, traitor := d.Perm(len(honest)), -1
	w.locked(func() { traitor = slices.IndexFunc(w.epochs[0].members, func(h *host) bool { return h.dishonest }) })
	w.visit(name+"-1", honest[order[0]], d, func(one visitor) {
		w.visit(name+"-2", honest[order[1]], d, func(other visitor) {
			if !one.connect() || !other.connect() {
				return
			}
			one.accuse(other)
			if traitor >= 0 {
				one.splitVotes(other, traitor)
				one.followAsOldWallet(traitor)
			}
		})
	})
	w.visit(name+"-3", honest[order[0]], d, visitor.greetAsVersion1)
}

// isUndisturbed reports whether the first committee has had neither faults nor abuse so far.
func (w *world) isUndisturbed() (calm bool) {
	w.locked(func() { calm = len(w.epochs) == 1 && w.calm(w.began, time.Now()) })
	return calm && !w.has(abuseKind.name)
}

func (w *world) visit(name string, h *host, d dice, f func(visitor)) {
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		raw, err := p2ptest.NewRaw(w.links.Host(name), w.network.File().Digest(), w.rules.Committees()[0].ID())
		if w.must(err) {
			f(visitor{w.newFlaws(d, p), h, p, raw})
			w.must(raw.Close())
		}
	})
}

func (v visitor) connect() bool {
	return v.raw.Connect(v.world.ctx, v.world.links.Host(v.host.name).Addr()) == nil && v.wait()
}

// wait lets messages spread between the validators of some visitors, and reports whether no fault can have prevented that.
// A validator that has turned dishonest since the visit began has been stopped.
func (v visitor) wait(others ...visitor) (undisturbed bool) {
	w := v.world
	if !w.sleep(time.Second+10*w.roundTrip) || !w.isUndisturbed() {
		return false
	}
	w.locked(func() {
		undisturbed = !slices.ContainsFunc(append(others, v), func(at visitor) bool { return at.host.dishonest })
	})
	return undisturbed
}

// publish sends a message, and may claim that it has reached all validators.
func (v visitor) publish(topic string, value ...any) {
	reached := pick(v.dice, 0, uint(v.committee.Len()))
	if topic == "tx" { // such a claim legitimately ends the forwarding of a payment
		reached = 0
	}
	v.world.must(v.raw.Publish(context.Background(), fastpay.TopicPrefix(v.committee.ID())+"/"+topic, v.world.encode(value, reached)))
}

func (v visitor) publishVote(signer int, id fastpay.ID) {
	v.publish("cert", v.committee.ID(), uint(signer), []fastpay.ID{id}, v.vote(signer, id))
}

// rivals returns two payments for one slot.
func (v visitor) rivals() (a, b unsignedPayment) {
	a = *v.newPayment()
	b = a
	b.Note = number(1)
	return a, b
}

// accuse sends evidence against a payer, which must reach the other visitor's validator.
func (v visitor) accuse(other visitor) {
	a, b := v.rivals()
	v.publish("evidence", uint(0), a.signed(), b.signed())
	if v.wait(other) && !hasEvidence(other.target, a.id()) {
		v.world.fail(checkVerdicts, "%s has not forwarded evidence to %s", v.host.name, other.host.name)
	}
}

// splitVotes sends conflicting votes to two validators, which must convict their author.
func (v visitor) splitVotes(other visitor, signer int) {
	a, b := v.rivals()
	v.publish("tx", []any{a.signed(), []any{}}, []any{b.signed(), []any{}})
	v.wait()
	v.publishVote(signer, a.id())
	other.publishVote(signer, b.id())
	v.world.count("split votes")
	if !v.wait(other) {
		return
	}
	var evidence []*fastpay.Evidence
	v.target.Replica.Read(func(b *fastpay.Board) { evidence = b.Evidence() })
	evidence = slices.DeleteFunc(evidence, func(e *fastpay.Evidence) bool { i, ok := e.Signer(); return !ok || i != signer })
	isProof := func(e *fastpay.Evidence) bool { tx, _ := e.Payments(); return tx.Sender() == a.Sender }
	if len(evidence) < 4 && !slices.ContainsFunc(evidence, isProof) { // a peer keeps four convictions
		v.world.fail(checkVerdicts, "%s has not convicted a validator that sent another vote to %s", v.host.name, other.host.name)
	}
}

// followAsOldWallet subscribes like a wallet of release 2a65eff, and has a payment with an escaped signature voted for.
func (v visitor) followAsOldWallet(signer int) {
	w, id, m := v.world, v.world.links.Host(v.host.name).PeerID(), v.passkeyPayment()
	for m.verdict != fastpay.VerdictIgnore {
		m = v.passkeyPayment()
	}
	var items []wirePayment
	w.must(rlp.DecodeBytes(m.value, &items))
	stream, err := v.raw.Open(w.ctx, id, "/allegro/follow/2", w.encode([]common.Address{abuser.Payee}, true))
	if err != nil {
		return // a fault may have begun
	}
	w.tasks.Go(func() {
		if pushed, _ := io.ReadAll(stream); bytes.Contains(pushed, items[0].Tx) { // the stream ends with an error
			w.fail(checkReleases, "%s has pushed an escaped signature to a wallet that cannot verify it", v.host.name)
		}
	})
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	if _, err := v.raw.Request(ctx, id, "/allegro/submit/2", m.value); err == nil {
		v.publishVote(signer, m.payment)
		v.wait()
	}
}

// greetAsVersion1 connects with only the first version of the protocol.
func (v visitor) greetAsVersion1() {
	v.raw.Disable(helloProtocol)
	v.raw.Answer("/allegro/hello/1", nil)
	isReported := func(p p2p.PeerInfo) bool { return p.ID == v.raw.ID() && strings.Contains(p.Problem, "version 1") }
	if v.connect() && !slices.ContainsFunc(v.target.Node.Peers(), isReported) {
		v.world.fail(checkReleases, "%s does not report an outdated peer", v.host.name)
	}
}

package simulator

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

const (
	checkVerdicts = "gossip is judged and forwarded as specified"
	checkHellos   = "a hello proves its claims"

	helloProtocol = "/allegro/hello/2"
)

// gossipFlaws has new peers send flawed hellos and messages to a validator. Each peer sends too few to be graylisted.
func (w *world) gossipFlaws(name string, d dice) {
	h := pick(d, w.honest(p2p.RoleValidator)...)
	w.use(h, func(ctx context.Context, p *testnet.Peer) {
		var peers sync.WaitGroup
		for i := range 8 { // a node has no more Tails
			g := gossiper{w.newFlaws(d.fork(), p), h, p}
			peers.Go(func() { g.run(ctx, fmt.Sprint(name, "-", i)) })
		}
		peers.Wait()
	})
}

// gossiper is one of those peers.
type gossiper struct {
	*flaws
	host   *host
	target *testnet.Peer
}

func (g gossiper) run(ctx context.Context, name string) {
	w, digest := g.world, g.world.network.File().Digest()
	raw, err := p2ptest.NewRaw(w.links.Host(name), digest, g.committee.ID())
	if !w.must(err) {
		return
	}
	defer func() { w.must(raw.Close()) }()
	impostor, foreign := g.chance(10), g.chance(5)
	if foreign {
		digest[0]++
	}
	if impostor || foreign {
		raw.AnswerWith(helloProtocol, w.helloAs(raw, digest, g.committee, 0, w.newVoteKey(name), !foreign))
	}
	ctx, cancel := context.WithTimeout(ctx, 6*time.Second)
	defer cancel()
	if raw.Connect(ctx, w.links.Host(g.host.name).Addr()) != nil || !w.sleep(time.Second) {
		return // the validator's link may be down
	}
	for _, info := range g.target.Node.Peers() {
		if info.ID == raw.ID() && (info.Member != nil || foreign && info.State == p2p.PeerReady) {
			w.fail(checkHellos, "%s has accepted the hello of %s", g.host.name, name)
		}
	}
	tail, err := g.target.Node.Tail()
	if err != nil {
		return // it is stopping
	}
	defer tail.Close()
	for range 6 {
		m := g.message()
		data := w.encode(append([]any{rlp.RawValue(m.value), uint(0)}, m.extra...)...)
		w.must(raw.Publish(context.Background(), fastpay.TopicPrefix(g.committee.ID())+"/"+m.topic, data))
		var heard p2p.Heard
		for heard.From != raw.ID() || !bytes.Equal(heard.Data, m.value) && !bytes.Equal(heard.Data, data) {
			if heard, err = tail.Next(ctx); err != nil {
				return // the message was lost or throttled
			}
		}
		g.check(m, heard)
	}
}

// check compares the effects of a message with section 3.
func (g gossiper) check(m flawedMessage, heard p2p.Heard) {
	w := g.world
	w.count("flawed messages")
	if heard.Verdict != m.verdict && (m.verdict != fastpay.VerdictAccept || heard.Verdict == fastpay.VerdictReject) {
		w.fail(checkVerdicts, "%s has the verdict %v for a %s message with %s: %v", g.host.name, heard.Verdict, m.topic, m.flaw, heard.Problem)
	}
	holds := func(h *host) (held bool) {
		w.use(h, func(_ context.Context, p *testnet.Peer) {
			p.Replica.Read(func(b *fastpay.Board) { _, held = b.Item(m.payment) })
		})
		return held
	}
	if m.verdict != fastpay.VerdictAccept && holds(g.host) {
		w.fail(checkValid, "%s holds the payment of a message with %s", g.host.name, m.flaw)
	}
	if slices.ContainsFunc(g.target.Node.Members(g.committee.ID()), func(m p2p.MemberInfo) bool { return slices.Contains(m.Lacks, falseLack) }) {
		w.fail(checkValid, "%s believes a lack that a stranger has reported", g.host.name)
	}
	if m.convicts && heard.Verdict == fastpay.VerdictAccept && !w.has(abuseKind.name) && !hasEvidence(g.target, m.payment) {
		w.fail(checkVerdicts, "%s holds two payments for one slot, but no evidence", g.host.name)
	}
	if heard.Verdict != fastpay.VerdictAccept || !w.keepsItsValidators() || w.has(abuseKind.name) || !w.sleep(time.Second) {
		return
	}
	forwarded := slices.ContainsFunc(w.honest(p2p.RoleValidator), func(h *host) bool { return h != g.host && holds(h) })
	w.locked(func() {
		if !forwarded && w.calm(w.began, time.Now()) {
			w.failLocked(checkVerdicts, "%s has not forwarded %s", g.host.name, short(m.payment))
		}
	})
}

func hasEvidence(at *testnet.Peer, id fastpay.ID) (found bool) {
	at.Replica.Read(func(b *fastpay.Board) {
		found = slices.ContainsFunc(b.Evidence(), func(e *fastpay.Evidence) bool {
			first, second := e.Payments()
			return first.ID() == id || second.ID() == id
		})
	})
	return found
}

// helloAs returns a function that answers hellos. If isMember is set, it claims a seat and signs with key.
func (w *world) helloAs(raw *p2ptest.Raw, digest common.Hash, c *fastpay.Committee, signer int, key ed25519.PrivateKey, isMember bool, features ...string) func(p2p.PeerID, []byte) []byte {
	return func(from p2p.PeerID, request []byte) []byte {
		var fields []any
		if !w.must(rlp.DecodeBytes(request, &fields)) {
			return nil
		}
		role, seat, signature := p2p.RoleClient, uint(0), []byte(nil)
		if isMember {
			signed := fastpay.HelloDigest(c.ID(), []byte(from), []byte(raw.ID()), [32]byte(fields[5].([]byte)))
			role, seat, signature = p2p.RoleValidator, uint(signer+1), ed25519.Sign(key, signed[:])
		}
		return w.encode("raw", role, []any{[]any{"file", digest}}, c.ID(), []any{}, seat, signature, features)
	}
}

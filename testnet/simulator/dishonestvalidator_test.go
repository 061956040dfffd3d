package simulator

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/rlp"
)

// dishonestValidator replaces a validator, for the rest of the run, with a node that votes for every payment and
// chooses who receives each vote and when. It settles nothing. It does nothing if the committee tolerates no further
// fault.
func dishonestValidator(w *world, e event, d dice) {
	h := w.host(e.target)
	var tolerated bool
	w.operate(h, func() {
		w.locked(func() {
			tolerated = w.tolerates(h)
			h.dishonest = tolerated
		})
		if !tolerated {
			return
		}
		w.powerOff(h)
		w.count("dishonest validators")
		if t := w.newTraitor(h, d.fork()); t != nil {
			w.tasks.Go(t.run)
			w.tasks.Go(t.denounce)
		}
		if d.chance(50) {
			w.collude(e.name("colluder"), d)
		}
	})
	if tolerated && d.chance(30) && w.sleep(silenceNoticed) {
		w.payWhileNobodySettles(d)
	}
}

// payWhileNobodySettles has the users pay while the honest validators' nodes drop all transactions. Independent events
// seldom leave a payee with a late payment and a dishonest validator.
func (w *world) payWhileNobodySettles(d dice) {
	var outage sync.WaitGroup
	outage.Go(func() { w.breakValidatorNodes(dropping, 12*time.Second+w.blocks(5)) })
	w.work(d, 4*time.Second, time.Second/2)
	outage.Wait()
}

// traitor is the node of a dishonest validator of the first committee.
type traitor struct {
	world     *world
	name      string
	committee *fastpay.Committee
	signer    int
	key       ed25519.PrivateKey
	node      *p2p.Node
	dice      dice // guarded by world.mu
	// tactics are the ways in which it passes on votes. Each traitor prefers some.
	tactics []tactic
	// candor is the chance in percent that it returns a payment that a peer requests.
	candor int
}

// tactic is a way to pass on a vote.
type tactic int

const (
	toEverybody tactic = iota
	toNobody           // but dishonest payers and submitters can use it
	toWallets          // the payer and the payee
	toWalletsLate
)

func (w *world) newTraitor(h *host, d dice) *traitor {
	t := &traitor{world: w, name: h.name, committee: w.rules.Committees()[0], key: h.boot().voteKey, dice: d, candor: pick(d, 0, 30)}
	t.signer, _ = t.committee.Index(t.key.Public().(ed25519.PublicKey))
	for range 3 {
		t.tactics = append(t.tactics, pick(d, toEverybody, toNobody, toWallets, toWallets, toWalletsLate))
	}
	recorder := new(p2ptest.Recorder)
	recorder.SubmitBy(t.answerSubmit)
	recorder.SyncBy(t.answerSync)
	file, signer := w.network.File(), validator.NewKeySigner(t.key)
	cfg := p2p.DefaultConfig(p2p.RoleValidator)
	cfg.Version, cfg.Rules, cfg.Jitter = "traitor", w.rules, func() float64 { return 0.5 }
	cfg.NetworkDigest, cfg.NetworkParts, cfg.Committee, cfg.Members = file.Digest(), file.Parts(), t.committee.ID(), peer.Members(file)
	cfg.ValidatorKey, cfg.SignHello = t.key.Public().(ed25519.PublicKey), signer.SignHello
	cfg.Sink, cfg.Responder, cfg.Cosigner, cfg.Successions = recorder, recorder, t, t
	w.links.Host(h.name).Configure(&cfg)
	var err error
	if t.node, err = p2p.New(cfg); !w.must(err) {
		return nil
	}
	return t
}

// run votes for each new payment and publishes a Head for each block, until the run ends.
func (t *traitor) run() {
	w, stop := t.world, p2ptest.Run(t.node)
	defer func() { w.must(stop()) }()
	for voted, height := 0, uint64(0); w.ctx.Err() == nil; {
		var (
			news  = w.news.Next()
			fresh []*payment
			head  *fastpay.HeadView
		)
		w.locked(func() {
			fresh, voted = slices.DeleteFunc(slices.Clone(w.payments.all[voted:]), w.isOld), len(w.payments.all)
			if height < w.chain.height() {
				head, height = t.inventHead(), w.chain.height()
			}
		})
		for _, p := range fresh {
			if p.epoch.committee.ID() == t.committee.ID() {
				t.vote(p)
			}
		}
		if head != nil {
			t.publishHead(*head)
		}
		select {
		case <-news:
		case <-w.ctx.Done():
		}
	}
}

// denounce reports each validator that starts as a clone, from another peer id, until the run ends.
func (t *traitor) denounce() {
	w, digest := t.world, t.world.network.File().Digest()
	raw, err := p2ptest.NewRaw(w.links.Host(t.name+"-witness"), digest, t.committee.ID())
	if !w.must(err) {
		return
	}
	raw.AnswerWith(helloProtocol, w.helloAs(raw, digest, t.committee, t.signer, t.key, true, "clone"))
	for w.ctx.Err() == nil {
		select {
		case h := <-w.started:
			if raw.Connect(w.ctx, w.links.Host(h.name).Addr()) == nil {
				w.count("false reports of a clone")
			}
		case <-w.ctx.Done():
		}
	}
	w.must(raw.Close())
}

func (t *traitor) vote(p *payment) {
	w := t.world
	batch, err := fastpay.SignBatch(t.committee, t.signer, []fastpay.ID{p.id}, t.key)
	if !w.must(err) {
		return
	}
	var (
		how   tactic
		delay time.Duration
	)
	peers := t.node.Peers()
	w.locked(func() {
		w.recordVote(p, batch.Certificate(0), nil)
		if slices.ContainsFunc(peers, func(info p2p.PeerInfo) bool { return info.State == p2p.PeerReady && w.isPayee(info.ID, p) }) {
			p.pushed[w.hosts[t.name]] = time.Time{}
		}
		how, delay = pick(t.dice, t.tactics...), time.Until(timeOf(p.ValidBefore))-between(t.dice, 0, 20*time.Second)
	})
	switch how {
	case toEverybody:
		t.sent(t.node.PublishBatch(w.ctx, batch))
		fallthrough
	case toWallets:
		t.node.Tell(batch, []*fastpay.Tx{p.tx})
	case toWalletsLate:
		w.tasks.Go(func() {
			if w.sleep(delay) {
				t.node.Tell(batch, []*fastpay.Tx{p.tx})
			}
		})
	}
}

// isPayee reports whether a peer is the wallet that a payment goes to. mu must be held.
func (w *world) isPayee(id p2p.PeerID, p *payment) bool {
	h := w.hosts[w.names[p.Recipient]]
	return h != nil && w.links.Host(h.name).PeerID() == id
}

// sent fails the run if the node has refused to publish something.
func (t *traitor) sent(err error) {
	if t.world.ctx.Err() == nil {
		t.world.must(err)
	}
}

// inventHead returns a view with a true height and any time. mu must be held.
func (t *traitor) inventHead() *fastpay.HeadView {
	w, d := t.world, t.dice
	t.node.Lacks(pick(d, nil, nil, nil, []p2p.Lack{p2p.LackFees}, []p2p.Lack{p2p.LackVotes})...)
	return &fastpay.HeadView{
		Height: w.chain.height(), Hash: number(d.Uint64()), Time: pick(d, chainNow(), w.finalTime(), chainNow()+3_600),
		FinalizedHeight: w.finalHeight(), FinalizedHash: number(d.Uint64()), FinalizedTime: w.finalTime(),
	}
}

func (t *traitor) publishHead(view fastpay.HeadView) {
	digest := fastpay.HeadDigest(t.committee, t.signer, view)
	head, err := fastpay.NewHead(t.committee, t.signer, view, ed25519.Sign(t.key, digest[:]))
	if t.world.must(err) {
		t.sent(t.node.PublishHead(t.world.ctx, head))
	}
}

// answerSubmit votes or refuses with any code.
func (t *traitor) answerSubmit(_ context.Context, from p2p.PeerID, items []fastpay.Payment) []p2p.SubmitResult {
	w, results := t.world, make([]p2p.SubmitResult, len(items))
	w.locked(func() {
		for i, item := range items {
			p, self := w.record(item.Tx, t.committee), w.hosts[t.name]
			if at, expected := p.pushed[self]; expected && at.IsZero() && w.isPayee(from, p) {
				p.pushed[self] = time.Now()
			}
			if p.votes[t.signer] != nil && t.dice.chance(50) {
				results[i].Certificate = p.votes[t.signer]
			} else {
				results[i].Reject = fastpay.RejectOf(pick(t.dice, fastpay.Codes()...))
			}
		}
	})
	return results
}

// answerSync returns any of the votes for some of the requested payments, and otherwise pretends to hold nothing.
func (t *traitor) answerSync(_ context.Context, _ p2p.PeerID, req p2p.SyncRequest) (resp p2p.SyncResponse, _ error) {
	if req.Kind == p2p.SyncDigests {
		resp.Digests = make([]fastpay.ID, p2p.SyncBuckets)
	}
	t.world.locked(func() {
		for _, id := range req.IDs {
			if p := t.world.payments.byID[id]; p != nil && p.epoch == t.world.epochs[0] && t.dice.chance(t.candor) {
				votes := slices.DeleteFunc(p.certificates(), func(*fastpay.Certificate) bool { return t.dice.chance(30) })
				resp.Items = append(resp.Items, p2p.SyncItem{Tx: p.tx, Certificates: votes, Stage: pick(t.dice, fastpay.Stages()...)})
			}
		}
	})
	return resp, nil
}

// Cosign implements [p2p.Cosigner]. It signs, refuses, or signs something else.
func (t *traitor) Cosign(_ context.Context, c *fastpay.Committee, list []fastpay.ID) ([64]byte, error) {
	var n int
	if t.world.locked(func() { n = t.dice.IntN(3) }); n == 0 {
		return [64]byte{}, errors.New("refused")
	}
	return c.SignList(t.key, list[n-1:])
}

// Successors implements [p2p.SuccessionResponder]. It claims that the epoch ends soon, or that the traitor alone is the
// next committee.
func (t *traitor) Successors(p2p.SuccessionRequest) (resp p2p.SuccessionResponse) {
	var (
		n      int
		chosen *epoch
	)
	t.world.locked(func() { n, chosen = t.dice.IntN(20), t.world.epochs[0].successor })
	switch {
	case n < 3:
		return t.usurp(n)
	case chosen == nil:
		return p2p.SuccessionResponse{Chosen: number(1), Start: chainNow() + 2}
	}
	resp = p2p.SuccessionResponse{Chosen: chosen.proposal, Start: chainNow() + 2}
	if t.world.inVault() && n < 12 { // only the peers' half of this signature is valid
		vote := ed25519.Sign(t.key, fastpay.SuccessionDigest(t.committee.ID(), chosen.proposal).Bytes())
		resp.Words = []fastpay.Word{{Signer: uint64(t.signer), Signature: slices.Concat(vote, vote)}}
	}
	return resp
}

// usurp returns one of three forgeries of a committee that has only the traitor: a succession with one signature, one
// with that signature for all members, or a proposal whose fees go to another account than its seat shows.
func (t *traitor) usurp(forgery int) (resp p2p.SuccessionResponse) {
	w, c := t.world, t.committee
	next := w.network.File().Committees[0]
	next.Epoch, next.Start, next.Members = next.Epoch+1, chainNow(), []netfile.Member{w.seat(w.host(t.name), t.key, 1)}
	successor, seats, err := w.network.File().Propose(next, nil)
	if !w.must(err) {
		return resp
	}
	if forgery == 2 {
		thief := &next.Members[0]
		thief.Sponsor = netfile.Address(addressOf(w.accomplices[0]))
		successor, _, err = w.network.File().Propose(next, map[netfile.Key][]byte{thief.Key: netfile.SignSeat(c.ChainID(), *thief, t.key)})
		if w.must(err) && w.fees && !w.inVault() {
			content := fastpay.ProposalContent(c, successor, seats)
			resp.Proposals = [][]byte{fastpay.NewProposal(content, t.signer, ed25519.Sign(t.key, fastpay.ProposalDigest(content).Bytes()))}
			w.locked(func() { w.payments.malformed[fastpay.ProposalDigest(content)] = true })
		}
		return resp
	}
	content := fastpay.ProposalContent(c, successor, seats)
	vote := ed25519.Sign(t.key, fastpay.SuccessionDigest(c.ID(), fastpay.ProposalDigest(content)).Bytes())
	var votes []fastpay.Word
	for signer := range c.Len() {
		if signer == t.signer || forgery == 1 {
			votes = append(votes, fastpay.Word{Signer: uint64(signer), Signature: vote})
		}
	}
	return p2p.SuccessionResponse{Successions: [][]byte{w.encode(rlp.RawValue(content), votes)}}
}

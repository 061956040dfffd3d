package simulator

import (
	"context"
	"errors"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	abuser "github.com/allegro-p2p/allegro/testnet/internal/flood"
)

const checkAbuse = "a stranger causes only limited work"

// abuseKind is chosen by the seed's number, so it does not affect the draws of other events.
var abuseKind = kind{name: "abusive stranger", run: abuse}

// abuseEvery is the distance between the seeds with abuse. It is coprime to the periods of the kinds of network.
const abuseEvery = 9

// abusedPool is the size of the validators' pools in those seeds, so that a flood fills them.
const abusedPool = 256

func (p *plan) addAbuse() {
	if p.seed%abuseEvery == abuseEvery-1 && len(p.events) > 0 {
		at := between(newDice(p.seed, 2), 0, p.length).Truncate(time.Millisecond)
		p.events = append(p.events, event{number: len(p.events), kind: &abuseKind, at: at, length: 3 * time.Second})
		p.events = append(p.events, event{number: len(p.events), kind: &hastyKind, length: at})
	}
}

// abuse floods the validators from one address. No host counts as impaired, so all promises to honest users still apply.
func abuse(w *world, e event, d dice) {
	cfg := abuser.Config{Kind: pick(d, abuser.Kinds...), Rules: w.rules, Pause: 40 * time.Millisecond}
	if cfg.Kind.Name == "sync" {
		cfg.Pause = time.Millisecond // a step is a single request
	}
	cfg.NewPeer = func(name string) (*p2ptest.Raw, error) {
		return p2ptest.NewRaw(w.links.HostBehind(w.links.Host("abuser"), "abuser-"+name), w.network.File().Digest(), w.rules.Committees()[0].ID())
	}
	for _, h := range w.honest(p2p.RoleClient) {
		cfg.Accounts = append(cfg.Accounts, h.wallet.address)
	}
	validators := w.honest(p2p.RoleValidator)
	for _, h := range validators {
		link := w.links.Host(h.name)
		cfg.Validators = append(cfg.Validators, p2p.PeerAddr{ID: link.PeerID(), Addr: link.Listen()})
	}
	w.count("abuse: " + cfg.Kind.Name)
	before, began := w.countWork(validators), time.Now()
	w.locked(func() { w.abused = began })
	ctx, cancel := context.WithTimeout(w.ctx, e.length)
	defer cancel()
	if err := abuser.Run(ctx, cfg); errors.Is(err, abuser.ErrUnreachable) {
		w.count("abuse: no validator reached") // they may all be down
	} else {
		w.must(err)
	}
	w.sleep(w.blocks(4)) // blocks must not repeat the work
	for h, after := range w.countWork(validators) {
		w.locked(func() {
			// Gossip is charged once a chain node has answered, and validators forward it to each other.
			// One without a seat decides nothing, so only its audit charges the stranger, after the flood.
			if !w.calm(began, time.Now()) || !slices.Contains(w.epochs[0].members, h) || len(w.epochs) > 1 {
				return
			}
			w.result.counts["abuse: checks of work"]++
			others := float64(len(w.payments.all) * (1 + len(validators)))
			for i, s := range workSeries {
				if work := after[i] - before[h][i]; work > s.limit+others {
					w.failLocked(checkAbuse, "%s has raised %s at %s by %.0f", cfg.Kind.Name, s.name, h.name, work)
				}
			}
		})
	}
}

// workSeries limits the work of one validator. The stranger offers 4,800 payments, of which its allowances admit up to
// 1,900, or 3,000 sync requests, of which they admit 1,000.
var workSeries = [...]struct {
	name   string
	result string // the value of a label; empty for all
	limit  float64
}{
	{"allegro_signature_checks_total", "", 3_200},
	{"allegro_validator_chain_reads_total", "", 3_200},
	{"allegro_validator_chain_reads_total", "policy", 250},
	{"allegro_tx_rejected_total", string(fastpay.InsufficientFunds), 1_000},
	{"allegro_sync_served_total", "ok", 1_800},
}

// countWork reads the workSeries of the running hosts.
func (w *world) countWork(hosts []*host) map[*host][len(workSeries)]float64 {
	work := make(map[*host][len(workSeries)]float64)
	for _, h := range hosts {
		w.use(h, func(_ context.Context, p *testnet.Peer) {
			var totals [len(workSeries)]float64
			for i, s := range workSeries {
				for _, m := range w.metric(p, s.name) {
					if s.result == "" || slices.ContainsFunc(m.GetLabel(), func(l *dto.LabelPair) bool { return l.GetValue() == s.result }) {
						totals[i] += m.GetCounter().GetValue()
					}
				}
			}
			work[h] = totals
		})
	}
	return work
}

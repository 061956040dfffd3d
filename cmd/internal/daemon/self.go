package daemon

import (
	"crypto/ed25519"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// self describes this peer.
func (d *Daemon) self() api.Self {
	cfg := d.home.Config()
	doc := api.Self{
		Schema: api.SelfSchema, Name: cfg.Node.Name, Role: cfg.Node.Role, PeerID: d.node.ID().String(),
		Addresses: document.List(d.node.Addrs()), Home: d.home.Dir(),
		NetworkDigest: new(d.File.Digest().Hex()), Version: d.opts.Version,
	}
	if d.Account != nil {
		doc.Account = new(netfile.Address(*d.Account))
	}
	standing := health.Standing(d.peer.Health.Conditions())
	running := &api.Running{
		PID: os.Getpid(), API: d.socket, Since: document.Micros(d.started), Metrics: document.OrNull(d.metricsURL), HTTP: document.OrNull(d.httpURL), Network: d.File.String(),
		Ready: d.describer.Readiness(d.current()), Chain: d.chainDocument(), Forks: d.forks(), Store: document.OrNull(d.storeFailure()),
		Conditions: document.HealthOf(standing).Conditions, Problems: sentences(standing),
	}
	if d.validator != nil {
		signing, why := d.signing()
		running.Signing, running.WhyNot = &signing, document.OrNull(why)
		doc.ValidatorKey = new(netfile.Key(d.VoteKey.Public().(ed25519.PublicKey)))
		doc.VaultKey, _ = api.VaultKeyOf(d.VoteKey) // one key of 2^128 has none
	}
	if d.client != nil {
		running.Paying, running.APIURL = new(true), d.apiURL
		if at := slices.IndexFunc(standing, func(c health.Condition) bool { return c.Name == "account" }); at >= 0 {
			running.Paying, running.WhyNot = new(false), &standing[at].Text
		}
	}
	doc.SeatProof = d.seatProof(&doc)
	doc.Running = running
	return doc
}

// chainDocument describes what the peer's own node has shown, and which that is.
func (d *Daemon) chainDocument() api.Chain {
	doc := api.Chain{Chain: d.describer.Chain()}
	doc.Node, doc.Backup = d.peer.Chain.Node()
	d.replica.Read(func(b *fastpay.Board) {
		if b.Latest().Hash != (common.Hash{}) {
			doc.HeadTime = document.Decimal(b.Latest().Time)
		}
	})
	return doc
}

// forks are the validators in office whose node has another final block.
func (d *Daemon) forks() []api.Fork {
	forks := []api.Fork{}
	c := d.current()
	names := d.File.MembersOf(c.ID())
	for _, f := range d.replica.Forks(c.ID()) {
		forks = append(forks, api.Fork{
			Validator: names[f.Signer].Name, Height: strconv.FormatUint(f.Height, 10), Hash: f.Theirs.Hex(), OwnHash: f.Own.Hex(),
		})
	}
	return forks
}

// storeFailure says why evidence is not kept on disk any more; empty while it is.
func (d *Daemon) storeFailure() string {
	err := d.replica.Failed()
	if d.aggregator != nil && err == nil {
		err = d.aggregator.Archive().Failed()
	}
	if err == nil {
		err = d.peer.Store.Failed() // before evidence comes that it does not take
	}
	if err == nil {
		return ""
	}
	return err.Error()
}

// signing reports whether this validator signs for the committee in office, and why not.
func (d *Daemon) signing() (bool, string) {
	if _, reason := d.validator.MaySign(d.current().ID()); reason != nil {
		return false, reason.Error()
	}
	return true, ""
}

// blockTime is that of the network's chain.
func (d *Daemon) blockTime() time.Duration {
	return time.Duration(d.File.Chain.BlockTimeSeconds) * time.Second
}

// stale reports whether the node has shown no block for so long that it is no accident.
func (d *Daemon) stale() bool {
	seen := d.replica.BlocksSeen()
	return len(seen) == 0 || d.opts.Now().Sub(seen[len(seen)-1].Seen) > health.StaleAfter(d.blockTime())
}

package control

import (
	"cmp"
	"os"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// Self describes this peer and its current state.
func (s *Server) Self() api.Self {
	cfg, failing := s.Home.Config(), health.Standing(s.Peer.Health.Conditions())
	doc := api.Self{
		Schema: api.SelfSchema, Name: cfg.Node.Name, Role: cfg.Node.Role, PeerID: s.node.ID().String(),
		Addresses: document.List(s.node.Addrs()), Account: (*netfile.Address)(s.Account), Home: s.Home.Dir(),
		NetworkDigest: new(s.File.Digest().Hex()), Version: s.Options.Version,
		Running: &api.Running{
			PID: os.Getpid(), API: s.socketPath, Since: document.Micros(s.started), Network: s.File.String(),
			Metrics: document.OrNull(s.metricsURL), HTTP: document.OrNull(s.pageURL), APIURL: s.apiURL,
			Ready: s.Describer.Readiness(s.Committee()), Chain: s.chain(), Forks: s.forks(),
			Conditions: document.HealthOf(failing).Conditions, Problems: sentences(failing),
		},
	}
	// The store can fail before the replica notices, which happens only at its next write.
	if err := cmp.Or(s.replica.Failed(), s.role.History.Failed(), s.Peer.Store.Failed()); err != nil {
		doc.Running.Store = new(err.Error())
	}
	if s.role.Describe != nil {
		s.role.Describe(&doc)
	}
	return doc
}

// chain describes the chain node in use and its latest block.
func (s *Server) chain() api.Chain {
	doc := api.Chain{Chain: s.Describer.Chain()}
	doc.Node, doc.Backup = s.Peer.Chain.Node()
	s.replica.Read(func(b *fastpay.Board) {
		if b.Latest().Hash != (common.Hash{}) {
			doc.HeadTime = document.Decimal(b.Latest().Time)
		}
	})
	return doc
}

// forks lists the active validators that report a different finalized block than this peer's chain node.
func (s *Server) forks() []api.Fork {
	forks, committee := []api.Fork{}, s.Committee().ID()
	members := s.File.MembersOf(committee)
	for _, f := range s.replica.Forks(committee) {
		forks = append(forks, api.Fork{
			Validator: members[f.Signer].Name, Height: strconv.FormatUint(f.Height, 10), Hash: f.Theirs.Hex(), OwnHash: f.Own.Hex(),
		})
	}
	return forks
}

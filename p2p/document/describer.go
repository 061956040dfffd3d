package document

import (
	"fmt"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// Node provides a peer's view of the network. [p2p.Node] implements it.
type Node interface {
	Peers() []p2p.PeerInfo
	Topics() []p2p.TopicInfo
	Scores() []p2p.ScoreInfo
	Members(committeeID common.Hash) []p2p.MemberInfo
	Readiness(committeeID common.Hash) p2p.Readiness
}

// Replica provides a peer's stored evidence. [replica.Replica] implements it.
type Replica interface {
	Read(f func(*fastpay.Board))
	Record(id fastpay.ID) (replica.Record, bool)
	BlocksSeen() []replica.BlockSeen
}

// Describer describes one peer's evidence and connections. Safe for concurrent use.
type Describer struct {
	file    *netfile.File
	rules   *fastpay.Rules
	node    Node
	replica Replica
	names   sync.Map // committee id → []string of validator names
}

// NewDescriber returns a Describer for a peer. Afterwards, only the members' addresses may change in file.
func NewDescriber(file *netfile.File, rules *fastpay.Rules, node Node, r Replica) *Describer {
	return &Describer{file: file, rules: rules, node: node, replica: r}
}

// name returns a validator's display name.
func (d *Describer) name(c *fastpay.Committee, index int) string {
	names, known := d.names.Load(c.ID())
	if !known {
		var all []string
		for _, m := range d.file.MembersOf(c.ID()) {
			all = append(all, m.Name)
		}
		names, _ = d.names.LoadOrStore(c.ID(), all)
	}
	if names := names.([]string); index < len(names) {
		return names[index]
	}
	return fmt.Sprintf("member %d", index)
}

package doctor

import (
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// maxDials limits concurrent connection attempts.
const maxDials = 16

// measureMembers connects to each validator's TCP addresses from the network file. Success shows that a process listens
// there, but not which one.
func (e *examination) measureMembers(file *netfile.File, c *fastpay.Committee) []health.Member {
	members := file.MembersOf(c.ID())
	out := make([]health.Member, len(members))
	own, _ := e.home.VoteKey() // only validators have one
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxDials)
	for i, m := range members {
		state := &out[i]
		*state = health.Member{Name: m.Name, Weight: m.Weight, Self: own != nil && own.Public == m.Key}
		if state.Self {
			continue // this peer is stopped or unresponsive
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			state.Reached, state.Problem = e.tryMember(m.Addresses)
		})
	}
	wg.Wait()
	return out
}

// noTCPAddress is the problem of a validator that cannot be tested.
const noTCPAddress = "network.toml has no TCP address for it"

// tryMember connects to the first TCP address that answers.
func (e *examination) tryMember(addresses []string) (reached bool, problem string) {
	problem = noTCPAddress
	for _, a := range addresses {
		network, hostport, err := p2p.Endpoint(a)
		if err != nil {
			problem = err.Error()
			continue
		}
		if network != "tcp" {
			continue
		}
		if err := connect(e.ctx, hostport); err != nil {
			problem = err.Error()
			continue
		}
		return true, ""
	}
	return false, problem
}

// examineSoleValidator tests the listed addresses of a committee's only validator. If it has moved, no other validator
// can pass on its new addresses.
func (e *examination) examineSoleValidator(members []netfile.Member) {
	own, _ := e.home.VoteKey() // only validators have one
	if own == nil || len(members) != 1 || members[0].Key != own.Public {
		return
	}
	if reached, problem := e.tryMember(members[0].Addresses); !reached && problem != noTCPAddress {
		e.add(bad(Yellow, "listen", "if it has moved, correct its address in every peer's network.toml, or add the new one to their p2p.peers",
			"the only validator cannot be reached at its listed addresses: %s", problem))
	}
}

package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// ErrLiveCommittee means that a recovery in the network file replaces a committee that still has a quorum.
var ErrLiveCommittee = errors.New("the network file replaces a committee that still has its quorum: restore the previous file")

const (
	// recoveryPatience is the time that validators of a replaced committee have to answer.
	recoveryPatience = 15 * time.Second
	recoveryInterval = 250 * time.Millisecond
)

// recoveryCheck keeps a network file from overriding a live committee (section 4.8).
type recoveryCheck struct {
	unchecked []*fastpay.Proposal // the recoveries that were added to the file of an existing store
	passed    chan struct{}       // closed once the peer may follow the chain
	previous  knownNetwork        // empty unless a recovery is unchecked
}

// knownNetwork holds the contents of a network file that decide whether its validators can be reached.
type knownNetwork struct {
	Parts   map[string]common.Hash `json:"parts"`
	Members []p2p.Member           `json:"members"`
}

// await waits until the peer may follow the chain.
func (c *recoveryCheck) await(ctx context.Context) error {
	select {
	case <-c.passed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func recoveryKey(p *fastpay.Proposal) string { return storekey.PeerRecovery + string(p.Hash().Bytes()) }

// openRecoveries finds the recoveries to check. A new peer has no earlier committee to defend, and trusts its whole file.
func (p *Peer) openRecoveries() error {
	p.recovery.passed = make(chan struct{})
	genesis, err := p.Store.Get([]byte{storekey.PeerGenesis})
	if err != nil {
		return err
	}
	for _, s := range p.Rules.Successions() {
		if !slices.Contains(p.File.Recoveries, s.Proposal().Hash()) {
			continue
		}
		checked, err := p.Store.Get([]byte(recoveryKey(s.Proposal())))
		switch {
		case err != nil, checked != nil:
		case genesis == nil:
			err = p.markChecked(s.Proposal())
		default:
			p.recovery.unchecked = append(p.recovery.unchecked, s.Proposal())
		}
		if err != nil {
			return err
		}
	}
	if len(p.recovery.unchecked) == 0 {
		close(p.recovery.passed)
		return p.saveNetwork()
	}
	return p.loadPreviousNetwork()
}

// saveNetwork stores the current network, so that a later file cannot hide its validators.
func (p *Peer) saveNetwork() error {
	current, err := json.Marshal(knownNetwork{p.File.Parts(), Members(p.File)})
	if err != nil {
		return err
	}
	if stored, err := p.Store.Get([]byte(storekey.PeerNetwork)); err != nil || bytes.Equal(stored, current) {
		return err
	}
	return p.Store.Put(map[string][]byte{storekey.PeerNetwork: current}, true)
}

// loadPreviousNetwork reads the record of saveNetwork. It fails if the new file changes a part, because the replaced
// validators would then refuse this peer and seem to be gone.
func (p *Peer) loadPreviousNetwork() error {
	stored, err := p.Store.Get([]byte(storekey.PeerNetwork))
	if err != nil {
		return err
	}
	if stored == nil {
		return errors.New("the network file has a recovery that cannot be checked: start this version once with the previous file")
	}
	if err := json.Unmarshal(stored, &p.recovery.previous); err != nil {
		return fmt.Errorf("reading the previous network from the store: %w", err)
	}
	parts := p.File.Parts()
	for name, digest := range p.recovery.previous.Parts {
		if parts[name] != digest {
			return fmt.Errorf("the network file has a recovery and also changes the part %q, so it cannot be checked: restore the previous file", name)
		}
	}
	return nil
}

// members returns the validators to dial. A replaced committee is also dialed at the addresses from its own proposal and
// from the previous file, because the author of a recovery chooses all others.
func (p *Peer) members() []p2p.Member {
	members := slices.Clone(p.recovery.previous.Members)
	for _, recovery := range p.recovery.unchecked {
		for _, m := range p.File.MembersOf(recovery.Predecessor()) {
			members = append(members, p2p.Member{Key: m.Key[:], Name: m.Name, Addrs: m.Addresses})
		}
	}
	return append(members, Members(p.File)...)
}

func (p *Peer) markChecked(recovery *fastpay.Proposal) error {
	return p.Store.Put(map[string][]byte{recoveryKey(recovery): {1}}, true)
}

// checkRecoveries watches the replaced committees until their successors have started. It releases the follower once no
// quorum of theirs has answered, so that the role neither votes nor accepts a payment before that.
func (p *Peer) checkRecoveries(ctx context.Context, r Role) error {
	node, open := r.Node(), p.recovery.unchecked
	release := sync.OnceFunc(func() { close(p.recovery.passed) })
	for _, recovery := range open {
		if err := errors.Join(node.Join(recovery.Predecessor()), node.Join(p.Successions.Last().ID())); err != nil {
			return err
		}
	}
	if len(open) > 0 {
		logger.Infow("checking that the replaced committee has lost its quorum, before following the chain")
	}
	select {
	case <-node.Listening(): // it has begun to dial
	case <-ctx.Done():
		return ctx.Err()
	}
	for offline := p.Now(); len(open) > 0; {
		if err := wake.Sleep(ctx, recoveryInterval); err != nil {
			return err
		}
		lost := slices.ContainsFunc(node.Members(p.Successions.Last().ID()), func(m p2p.MemberInfo) bool { return m.Peer != "" })
		if !lost {
			offline = p.Now() // a peer that reaches nobody learns nothing about the committee
		}
		for _, recovery := range open {
			replaced, _ := p.Rules.Committee(recovery.Predecessor())
			voting, undecided := liveWeight(node.Members(replaced.ID()))
			if voting >= replaced.Quorum() {
				return fmt.Errorf("%w (epoch %d, weight %d of %d)", ErrLiveCommittee, replaced.Epoch(), voting, replaced.Total())
			}
			lost = lost && (voting+undecided < replaced.Quorum() || p.Now().Sub(offline) > recoveryPatience)
		}
		if !lost {
			continue
		}
		release()
		if now, known := chainTime(r); known && now >= open[0].Committee().Start() {
			if err := p.markChecked(open[0]); err != nil {
				return err
			}
			open = open[1:]
		}
	}
	return nil
}

// liveWeight returns the weight of the validators that vote, and of those whose connection is still being set up.
func liveWeight(members []p2p.MemberInfo) (voting, undecided uint64) {
	for _, m := range members {
		if m.Votes() {
			voting += m.Weight
		} else if !m.Reached() && m.Problem == "" {
			undecided += m.Weight
		}
	}
	return voting, undecided
}

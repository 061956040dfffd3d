package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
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
	}
	return nil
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

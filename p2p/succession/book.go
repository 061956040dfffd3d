package succession

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/succession")

// ErrStore means that a succession could not be persisted.
var ErrStore = errors.New("the committee succession could not be stored")

// Book holds a peer's knowledge of committee changes. Safe for concurrent use.
type Book struct {
	file  *netfile.File // includes the committees that are added to rules
	rules *fastpay.Rules
	save  func(*fastpay.Succession) error

	changed wake.Broadcast

	mu            wake.Mutex
	wantProposals bool // this peer's operator approves proposals

	// The remaining fields concern the successor of the last committee.
	proposals  []*fastpay.Proposal                  // the newest of each validator, and all approved ones
	approvals  []fastpay.Approval                   // as this peer has read them from the chain
	kept       []common.Hash                        // proposals that must not be dropped: see Keep
	votes      map[common.Hash]map[int]fastpay.Word // by proposal and signer index
	chosen     *fastpay.Proposal                    // as read from the chain; only validators do that
	reported   map[int]choice                       // the choices that other validators report, by signer index
	eagerPolls int                                  // remaining immediate polls for a missing proposal
}

// maxEagerPolls is the number of immediate polls for a missing proposal. They take a few seconds.
const maxEagerPolls = 40

// choice is the chosen proposal, as one validator reports it.
type choice struct {
	proposal common.Hash
	start    uint64
}

// New returns a peer's book. It adds new committees to rules, and file must be the result of [netfile.File.Following]
// for those rules. save must persist a succession; it is called before the succession takes effect.
func New(file *netfile.File, rules *fastpay.Rules, save func(*fastpay.Succession) error) *Book {
	b := &Book{rules: rules, save: save, file: file}
	b.reset()
	return b
}

// reset clears the state of the previous election.
func (b *Book) reset() {
	b.proposals, b.approvals, b.kept, b.votes = nil, nil, nil, make(map[common.Hash]map[int]fastpay.Word)
	b.chosen, b.reported = nil, make(map[int]choice)
}

// Network returns the network file, including all committees that have succeeded its own.
func (b *Book) Network() *netfile.File { return b.file }

// Rules returns the network's rules, including all committees that have succeeded those in the file.
func (b *Book) Rules() *fastpay.Rules { return b.rules }

// Changed returns a channel that is closed when the book changes, or when it needs other peers to be polled.
func (b *Book) Changed() <-chan struct{} { return b.changed.Next() }

// Last returns the newest committee, whose successor the book tracks.
func (b *Book) Last() *fastpay.Committee {
	committees := b.rules.Committees()
	return committees[len(committees)-1]
}

// Successors implements [p2p.SuccessionResponder].
func (b *Book) Successors(req p2p.SuccessionRequest) (resp p2p.SuccessionResponse) {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.Last()
	if req.Committee != last.ID() {
		found := false // stays false if the requester knows a later committee or is on another network
		for _, s := range b.rules.Successions() {
			if found = found || s.Proposal().Predecessor() == req.Committee; found {
				resp.Successions = append(resp.Successions, s.Encode())
			}
		}
		return resp
	}
	if req.Proposals {
		for _, p := range b.proposals {
			if !slices.Contains(req.Held, p.Hash()) {
				resp.Proposals = append(resp.Proposals, p.Encode())
			}
		}
	}
	if b.chosen != nil {
		resp.Chosen, resp.Start = b.chosen.Hash(), b.chosen.Committee().Start()
		resp.Words = b.votesLocked(b.chosen.Hash())
	}
	return resp
}

// votesLocked returns the succession votes for a proposal, ordered by signer index.
func (b *Book) votesLocked(proposal common.Hash) []fastpay.Word {
	votes := slices.Collect(maps.Values(b.votes[proposal]))
	slices.SortFunc(votes, func(x, y fastpay.Word) int { return cmp.Compare(x.Signer, y.Signer) })
	return votes
}

// Request returns the request to send to another peer now.
func (b *Book) Request() p2p.SuccessionRequest {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.eagerPolls = max(b.eagerPolls-1, 0)
	req := p2p.SuccessionRequest{Committee: b.Last().ID(), Proposals: b.wantProposals}
	for _, p := range b.proposals {
		req.Held = append(req.Held, p.Hash())
	}
	return req
}

// Take verifies a peer's response to a request and stores the new information. member is the vote key that the peer has
// proved, or nil. An error means that the peer sent something that no honest peer would, unless it wraps [ErrStore].
func (b *Book) Take(req p2p.SuccessionRequest, resp p2p.SuccessionResponse, member ed25519.PublicKey) error {
	if req.Committee == b.Last().ID() {
		for _, raw := range resp.Successions {
			s, err := b.file.ParseSuccession(b.Last(), raw)
			if err != nil {
				return err
			}
			if err := b.succeed(s); err != nil {
				return err
			}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.Last()
	if req.Committee != last.ID() {
		return nil // the rest of the response concerns an earlier committee
	}
	for _, raw := range resp.Proposals {
		if err := b.proposeLocked(raw); err != nil {
			return err
		}
	}
	if signer, ok := last.Index(member); ok {
		b.reportLocked(signer, choice{resp.Chosen, resp.Start})
	}
	for _, w := range resp.Words {
		if err := b.addVoteLocked(resp.Chosen, w); err != nil {
			return err
		}
	}
	return nil
}

// reportLocked records the choice that a validator reports.
func (b *Book) reportLocked(signer int, c choice) {
	if c.proposal == (common.Hash{}) {
		delete(b.reported, signer)
	} else {
		b.reported[signer] = c
	}
	b.updateStartLocked()
}

// updateStartLocked sets the successor's start time in the rules. It uses this peer's own reading of the chain if there
// is one, and otherwise the reports of validators that have too much weight to all be dishonest.
func (b *Book) updateStartLocked() {
	last := b.Last()
	if b.chosen != nil {
		b.setSuccessorStart(last, b.chosen.Committee().Start())
		return
	}
	choices := slices.Collect(maps.Values(b.reported))
	slices.SortFunc(choices, func(x, y choice) int { return cmp.Compare(x.start, y.start) })
	at := uint64(0)
	for _, c := range choices {
		weight := uint64(0)
		for signer, other := range b.reported {
			if other == c {
				weight += last.Weight(signer)
			}
		}
		if 3*weight >= last.Total() { // dishonest validators have less than a third of the weight
			at = c.start
			break
		}
	}
	b.setSuccessorStart(last, at)
}

func (b *Book) setSuccessorStart(c *fastpay.Committee, at uint64) {
	if was, _ := b.rules.Relieved(c); was != at {
		b.rules.Relieve(c, at)
		b.changed.Notify()
	}
}

// WantProposals makes the book request proposals from other peers, so that this peer's operator can approve one.
func (b *Book) WantProposals() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.wantProposals = true
}

// Propose verifies and stores one of this peer's own proposals.
func (b *Book) Propose(raw []byte) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.proposeLocked(raw)
}

func (b *Book) proposeLocked(raw []byte) error {
	p, err := b.file.ParseProposal(b.Last(), raw)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(b.proposals, func(known *fastpay.Proposal) bool { return known.Hash() == p.Hash() }) {
		return nil
	}
	// Keeping one proposal per validator prevents flooding. Approved proposals stay, because they may still be chosen.
	b.proposals = slices.DeleteFunc(b.proposals, func(old *fastpay.Proposal) bool {
		approved := slices.ContainsFunc(b.approvals, func(a fastpay.Approval) bool { return a.Proposal == old.Hash() })
		return old.Proposer() == p.Proposer() && !approved && !slices.Contains(b.kept, old.Hash())
	})
	b.proposals = append(b.proposals, p)
	logger.Infow("received a proposal for the next committee", "proposal", p.Hash(), "epoch", p.Committee().Epoch(), "start", p.Committee().Start())
	b.changed.Notify()
	return nil
}

// Approved records the operators' current approvals.
func (b *Book) Approved(approvals []fastpay.Approval) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.approvals = approvals
}

// ApprovedBy returns the accounts that currently approve a proposal.
func (b *Book) ApprovedBy(proposal common.Hash) map[common.Address]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	by := make(map[common.Address]bool)
	for _, a := range b.approvals {
		if a.Proposal == proposal {
			by[a.Sponsor] = true
		}
	}
	return by
}

// Keep stores a proposal that an operator approves or is about to approve. It stays even if its proposer makes a newer
// proposal, because it may still be chosen.
func (b *Book) Keep(raw []byte) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, err := b.file.ParseProposal(b.Last(), raw)
	if err != nil {
		return err
	}
	b.kept = append(b.kept, p.Hash())
	return b.proposeLocked(raw)
}

// Proposals returns the known proposals, the oldest first.
func (b *Book) Proposals() []*fastpay.Proposal {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.proposals)
}

// Proposal returns the proposal with the given hash. If it is unknown, Proposal returns nil and triggers immediate
// polls of other peers.
func (b *Book) Proposal(hash common.Hash) *fastpay.Proposal {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.proposals {
		if p.Hash() == hash {
			return p
		}
	}
	if b.eagerPolls == 0 {
		b.eagerPolls = maxEagerPolls
		b.changed.Notify()
	}
	return nil
}

// Eager reports whether other peers should be polled immediately.
func (b *Book) Eager() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.eagerPolls > 0
}

// Await waits until a proposal has been received from a peer, and returns it.
func (b *Book) Await(ctx context.Context, hash common.Hash) (*fastpay.Proposal, error) {
	for {
		changed := b.Changed()
		if p := b.Proposal(hash); p != nil {
			return p, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("no peer has sent proposal %s: %w", hash, ctx.Err())
		}
	}
}

// Chosen returns the currently chosen proposal, or nil if there is none or this peer does not know it.
func (b *Book) Chosen() *fastpay.Proposal {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.chosen
}

// Choose records the chosen proposal, or nil, as this validator has read it from the chain.
func (b *Book) Choose(p *fastpay.Proposal) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p != nil && p.Predecessor() != b.Last().ID() {
		return // the proposed committee is already active
	}
	b.chosen = p
	b.updateStartLocked()
}

// Say adds this validator's succession vote for the committee that has become active.
func (b *Book) Say(proposal common.Hash, w fastpay.Word) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.addVoteLocked(proposal, w)
}

// addVoteLocked adds a succession vote if it is for the proposal that this validator has read from the chain. Other
// peers need no single votes: they receive the succession once it has a quorum.
func (b *Book) addVoteLocked(hash common.Hash, w fastpay.Word) error {
	if b.chosen == nil || b.chosen.Hash() != hash {
		return nil
	}
	if _, known := b.votes[hash][int(w.Signer)]; known {
		return nil
	}
	if err := b.Last().VerifyWordFor(b.chosen, w); err != nil {
		return err
	}
	if b.votes[hash] == nil {
		b.votes[hash] = make(map[int]fastpay.Word)
	}
	b.votes[hash][int(w.Signer)] = w
	b.changed.Notify()
	if s := b.Last().NewSuccession(b.chosen, b.votesLocked(hash)); s != nil {
		return b.succeedLocked(s)
	}
	return nil
}

// succeed persists a succession and adds its committee to the rules.
func (b *Book) succeed(s *fastpay.Succession) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.succeedLocked(s)
}

func (b *Book) succeedLocked(s *fastpay.Succession) error {
	if s.Proposal().Predecessor() != b.Last().ID() {
		return nil // it was added concurrently
	}
	if err := b.save(s); err != nil {
		return fmt.Errorf("%w: %w", ErrStore, err)
	}
	if err := b.rules.Succeed(s); err != nil {
		return err
	}
	b.reset()
	c := s.Proposal().Committee()
	logger.Infow("new committee is active", "epoch", c.Epoch(), "committee", c.ID(), "start", c.Start())
	b.changed.Notify()
	return nil
}

package succession

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/succession")

// ErrStore means that a succession could not be made durable.
var ErrStore = errors.New("the committee succession could not be stored")

// Book is what a peer knows of the committees that follow those of its network file. Safe for concurrent use.
type Book struct {
	file  *netfile.File // which follows the rules
	rules *fastpay.Rules
	save  func(*fastpay.Succession) error

	changed wake.Broadcast

	mu            sync.Mutex
	wantProposals bool // this peer's operator approves proposals

	// What follows is of the successor of the last committee.
	proposals  []*fastpay.Proposal                  // the newest of each member, and what somebody stands by
	approvals  []fastpay.Approval                   // what operators stand by, as this peer has read in the chain
	kept       []common.Hash                        // what this peer's own operator approves
	votes      map[common.Hash]map[int]fastpay.Word // by proposal and signer index
	chosen     *fastpay.Proposal                    // what this peer has read in the chain, if it is a member
	reported   map[int]choice                       // what other members have read
	eagerPolls int                                  // how often others are asked at once, since a proposal is lacking
}

// eagerness is how often others are asked at once for a proposal that somebody has named: a few seconds.
const maxEagerPolls = 40

// choice is the proposal that stands, as a member says.
type choice struct {
	proposal common.Hash
	start    uint64
}

// New returns the book of a peer with the rules of its network, which it extends, and the file that follows them.
// save makes a succession durable before anybody relies on it.
func New(file *netfile.File, rules *fastpay.Rules, save func(*fastpay.Succession) error) *Book {
	b := &Book{rules: rules, save: save, file: file}
	b.reset()
	return b
}

// begin forgets what was about the successor that is in office now.
func (b *Book) reset() {
	b.proposals, b.approvals, b.kept, b.votes = nil, nil, nil, make(map[common.Hash]map[int]fastpay.Word)
	b.chosen, b.reported = nil, make(map[int]choice)
}

// Network is the network file, with all committees that have followed.
func (b *Book) Network() *netfile.File { return b.file }

// Rules are the network's, which have all committees that have followed.
func (b *Book) Rules() *fastpay.Rules { return b.rules }

// Changed is closed when the book knows more, or when others may.
func (b *Book) Changed() <-chan struct{} { return b.changed.Next() }

// Last is the committee whose successor the book is about.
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
		found := false // if not, the requester knows a later one, or is of another network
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

// wordsLocked returns what members have said of a proposal, by signer.
func (b *Book) votesLocked(proposal common.Hash) []fastpay.Word {
	votes := slices.Collect(maps.Values(b.votes[proposal]))
	slices.SortFunc(votes, func(x, y fastpay.Word) int { return cmp.Compare(x.Signer, y.Signer) })
	return votes
}

// Request is what to ask another peer now.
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

// Take verifies a peer's answer to a request and takes in what is new. member is the vote key that the peer has
// proved, nil if none. The error is that of a peer that says what no honest one does, or the disk's.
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
		return nil // what else it says is of the past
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

// toldLocked notes what a member has read.
func (b *Book) reportLocked(signer int, c choice) {
	if c.proposal == (common.Hash{}) {
		delete(b.reported, signer)
	} else {
		b.reported[signer] = c
	}
	b.updateStartLocked()
}

// relieveLocked tells the rules when the successor takes office: by what this peer has read in the chain itself,
// else as soon as members say that cannot all be dishonest.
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
			if other.proposal == c.proposal {
				weight += last.Weight(signer)
			}
		}
		if 3*weight >= last.Total() { // dishonest members weigh less than a third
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

// WantProposals has other peers tell what is proposed: this peer's operator approves it.
func (b *Book) WantProposals() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.wantProposals = true
}

// Propose takes in a proposal of this peer's own.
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
	// One of each member is enough, so that nobody can flood peers; but what an operator stands by may be chosen
	// any time.
	b.proposals = slices.DeleteFunc(b.proposals, func(old *fastpay.Proposal) bool {
		approved := slices.ContainsFunc(b.approvals, func(a fastpay.Approval) bool { return a.Proposal == old.Hash() })
		return old.Proposer() == p.Proposer() && !approved && !slices.Contains(b.kept, old.Hash())
	})
	b.proposals = append(b.proposals, p)
	logger.Infow("received a proposal for the next committee", "proposal", p.Hash(), "epoch", p.Committee().Epoch(), "start", p.Committee().Start())
	b.changed.Notify()
	return nil
}

// Approved notes what operators stand by.
func (b *Book) Approved(approvals []fastpay.Approval) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.approvals = approvals
}

// ApprovedBy returns the accounts that stand by a proposal.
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

// Keep takes in a proposal that some operator stands by, or is about to: it may be chosen whatever its proposer
// proposes next.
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

// Proposals returns what is proposed, the oldest first.
func (b *Book) Proposals() []*fastpay.Proposal {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.proposals)
}

// Proposal returns a proposal by its hash. If it is not known it returns nil, and others are asked for it at once.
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

// Eager reports whether others are to be asked at once.
func (b *Book) Eager() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.eagerPolls > 0
}

// Await returns a proposal once a peer has told it.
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

// Chosen returns the proposal that stands, nil if there is none or this peer does not know which.
func (b *Book) Chosen() *fastpay.Proposal {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.chosen
}

// Choose notes what a member of the last committee has read in the chain: the proposal that stands, or nil.
func (b *Book) Choose(p *fastpay.Proposal) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p != nil && p.Predecessor() != b.Last().ID() {
		return // it is in office already
	}
	b.chosen = p
	b.updateStartLocked()
}

// Say takes in this member's word for the committee that has taken office.
func (b *Book) Say(proposal common.Hash, w fastpay.Word) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.addVoteLocked(proposal, w)
}

// wordLocked takes in a member's word, if it is for the proposal that this member has read itself: others are given
// the succession once it has its quorum.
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

// succeed makes the committee known that has followed the last one.
func (b *Book) succeed(s *fastpay.Succession) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.succeedLocked(s)
}

func (b *Book) succeedLocked(s *fastpay.Succession) error {
	if s.Proposal().Predecessor() != b.Last().ID() {
		return nil // somebody else was faster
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

package fastpay

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// electorate is a committee of four with sponsors, and the proposals for its successor.
type electorate struct {
	t        *testing.T
	c        *Committee
	keys     []ed25519.PrivateKey
	sponsors []common.Address
	known    map[common.Hash]*Proposal
}

func newElectorate(t *testing.T) *electorate {
	m, keys := members(0, equalWeights(4))
	c, err := NewCommittee(testChainID, 1, epochStart, epochEnd, PaymentLane, m)
	noError(t, err)
	e := &electorate{t: t, c: c, keys: keys, known: make(map[common.Hash]*Proposal)}
	for i := range 4 {
		e.sponsors = append(e.sponsors, common.Address{byte(i + 1)})
	}
	return e
}

// newcomer returns the vote key and sponsor of a new validator.
func newcomer(i int) (ed25519.PrivateKey, common.Address) {
	return voteKey(100 + i), common.Address{0x80, byte(i)}
}

// draft returns a committee that starts at the given time, with the remaining validators (by signer index) and some
// newcomers.
func (e *electorate) draft(start uint64, stay []int, newcomers ...int) (*Committee, []Seat) {
	var all []Member
	seats := make(map[[32]byte]Seat)
	for _, i := range stay {
		all = append(all, e.c.Member(i))
		seats[e.c.Member(i).Key] = Seat{Name: "old", Sponsor: e.sponsors[i]}
	}
	for _, i := range newcomers {
		key, sponsor := newcomer(i)
		m, seat := Member{Key: [32]byte(key.Public().(ed25519.PublicKey)), Weight: 1}, Seat{Name: "new", Sponsor: sponsor, Addresses: []string{"/ip4/10.0.0.1/tcp/1"}}
		digest := SeatDigest(testChainID, m, seat)
		seat.Proof = ed25519.Sign(key, digest[:])
		all = append(all, m)
		seats[m.Key] = seat
	}
	slices.SortFunc(all, func(a, b Member) int { return slices.Compare(a.Key[:], b.Key[:]) })
	next, err := NewCommittee(testChainID, 2, start, 1<<40, PaymentLane, all)
	noError(e.t, err)
	var out []Seat
	for _, m := range all {
		out = append(out, seats[m.Key])
	}
	return next, out
}

// signed returns a proposal that a validator has signed.
func (e *electorate) signed(by int, next *Committee, seats []Seat) []byte {
	content := ProposalContent(e.c, next, seats)
	digest := ProposalDigest(content)
	return NewProposal(content, by, ed25519.Sign(e.keys[by], digest[:]))
}

// propose makes validator 0 propose a committee.
func (e *electorate) propose(start uint64, stay []int, newcomers ...int) *Proposal {
	next, seats := e.draft(start, stay, newcomers...)
	p, err := e.c.ParseProposal(e.signed(0, next, seats), e.sponsors)
	noError(e.t, err)
	e.known[p.Hash()] = p
	return p
}

// approve returns the approvals of some validators' sponsors.
func (e *electorate) approve(p *Proposal, by ...int) (out []Approval) {
	for _, i := range by {
		out = append(out, Approval{e.sponsors[i], p.Hash()})
	}
	return out
}

func (e *electorate) election(state ElectionState) *Election {
	return NewElection(e.c, e.sponsors, maxLife, state)
}

func (e *electorate) proposal(hash common.Hash) *Proposal { return e.known[hash] }

func TestElection(t *testing.T) {
	const far = 50_000
	all := []int{0, 1, 2, 3}
	type block struct {
		time      uint64
		approvals []Approval
	}
	for name, tc := range map[string]func(e *electorate) (want *Proposal, blocks []block){
		"two of four choose nothing": func(e *electorate) (*Proposal, []block) {
			return nil, []block{{2_000, e.approve(e.propose(far, all), 0, 1)}}
		},
		"three do, in any blocks": func(e *electorate) (*Proposal, []block) {
			p := e.propose(far, all)
			return p, []block{{2_000, e.approve(p, 0)}, {2_001, e.approve(p, 3)}, {2_009, e.approve(p, 1)}}
		},
		"who approves twice counts once": func(e *electorate) (*Proposal, []block) {
			return nil, []block{{2_000, e.approve(e.propose(far, all), 0, 1, 1)}}
		},
		"the last approval counts": func(e *electorate) (*Proposal, []block) {
			p, q := e.propose(far, all), e.propose(far+1, all)
			return nil, []block{{2_000, e.approve(p, 0, 1)}, {2_001, e.approve(q, 1)}, {2_002, e.approve(p, 2)}}
		},
		"the new members have to want it": func(e *electorate) (*Proposal, []block) {
			return nil, []block{{2_000, e.approve(e.propose(far, []int{0, 1}, 0, 1), 0, 1, 2, 3)}}
		},
		"and then it is chosen": func(e *electorate) (*Proposal, []block) {
			p := e.propose(far, []int{0, 1}, 0, 1)
			_, sponsor := newcomer(1)
			return p, []block{{2_000, []Approval{{sponsor, p.Hash()}}}, {2_001, e.approve(p, 0, 1, 2)}}
		},
		"too late is void for ever": func(e *electorate) (*Proposal, []block) {
			p := e.propose(2_000+maxLife, all)
			return nil, []block{{2_001, e.approve(p, 0, 1, 2)}, {1_500, e.approve(p, 3)}}
		},
		"just in time": func(e *electorate) (*Proposal, []block) {
			p := e.propose(2_000+maxLife, all)
			return p, []block{{2_000, e.approve(p, 0, 1, 2)}}
		},
		"another one takes its place": func(e *electorate) (*Proposal, []block) {
			p, q := e.propose(far, all), e.propose(far+1, all)
			return q, []block{{2_000, e.approve(p, 0, 1, 2)}, {2_001, e.approve(q, 0, 1, 2)}}
		},
		"what was given up stays so": func(e *electorate) (*Proposal, []block) {
			p, q := e.propose(far, all), e.propose(far+1, all)
			return q, []block{{2_000, e.approve(p, 0, 1, 2)}, {2_001, e.approve(q, 0, 1, 2)}, {2_002, e.approve(p, 0, 1, 2)}}
		},
		"it stands until another one is chosen": func(e *electorate) (*Proposal, []block) {
			p, q := e.propose(far, all), e.propose(far+1, all)
			return p, []block{{2_000, e.approve(p, 0, 1, 2)}, {2_001, e.approve(q, 0, 1)}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newElectorate(t)
			want, blocks := tc(e)
			election := e.election(ElectionState{})
			for _, b := range blocks {
				if _, lacking := election.Read(b.time, b.approvals, e.proposal); lacking != (common.Hash{}) {
					t.Fatalf("%s is not known", lacking)
				}
				election = e.election(election.State()) // a restart changes nothing
			}
			got := election.Chosen()
			if (got == nil) != (want == nil) || got != nil && got.Hash() != want.Hash() {
				t.Errorf("chosen is %v, want %v", got, want)
			}
		})
	}
}

// A validator that does not know an approved proposal must not process that block or base decisions on it.
func TestElectionWaitsForAnUnknownProposal(t *testing.T) {
	e := newElectorate(t)
	p := e.propose(50_000, []int{0, 1, 2, 3})
	delete(e.known, p.Hash())
	election := e.election(ElectionState{})
	chosen, lacking := election.Read(2_000, e.approve(p, 0, 1, 2), e.proposal)
	if chosen != nil || lacking != p.Hash() || len(election.State().Approvals) != 0 {
		t.Errorf("chosen %v, lacking %s, state %v", chosen, lacking, election.State())
	}
	e.known[p.Hash()] = p
	chosen, _ = election.Read(2_000, e.approve(p, 0, 1, 2), e.proposal)
	if chosen != p {
		t.Errorf("chosen is %v", chosen)
	}
}

// Any number of approvals from outsiders cannot displace a validator's approval.
func TestStrangersDriveNoMemberOut(t *testing.T) {
	e := newElectorate(t)
	p := e.propose(50_000, []int{0, 1, 2, 3})
	election := e.election(ElectionState{})
	election.Read(2_000, e.approve(p, 0, 1), e.proposal)
	for block := range 3 {
		var flood []Approval
		for i := range maxOutsiders / 2 {
			flood = append(flood, Approval{common.Address{0xff, byte(block), byte(i >> 8), byte(i)}, common.Hash{1}})
		}
		election.Read(2_001, flood, e.proposal)
	}
	equal(t, "approvals", len(election.State().Approvals), 2+maxOutsiders)
	if chosen, _ := election.Read(2_002, e.approve(p, 2), e.proposal); chosen != p {
		t.Errorf("chosen is %v", chosen)
	}
}

func TestProposalRefusals(t *testing.T) {
	for want, edit := range map[string]func(e *electorate, next **Committee, seats []Seat) (by int){
		"signature of validator 1 does not verify": func(*electorate, **Committee, []Seat) int { return -1 },
		"has not signed its seat": func(_ *electorate, _ **Committee, s []Seat) int {
			s[0].Proof, s[1].Proof, s[2].Proof, s[3].Proof = nil, nil, nil, nil
			return 0
		},
		"have the same sponsor":                  func(_ *electorate, _ **Committee, s []Seat) int { s[1].Sponsor = s[0].Sponsor; return 0 },
		"its epoch is 3: must be 2":              func(_ *electorate, n **Committee, _ []Seat) int { *n = withEpoch(*n, 3, (*n).Start()); return 0 },
		"must start after the current committee": func(_ *electorate, n **Committee, _ []Seat) int { *n = withEpoch(*n, 2, epochStart); return 0 },
		"it describes 4 of 3 members":            func(e *electorate, n **Committee, _ []Seat) int { *n, _ = e.draft(50_000, []int{0, 1, 2}); return 0 },
		"must not repeat the default gas settings": func(_ *electorate, n **Committee, _ []Seat) int {
			same := **n
			same.body.Terms = &terms{gas: Gas{Limit: PaymentGas}}
			*n = &same
			return 0
		},
		"gas limit is 7: must be between": func(_ *electorate, n **Committee, _ []Seat) int {
			little := **n
			little.body.Terms = &terms{gas: Gas{Limit: 7}}
			*n = &little
			return 0
		},
	} {
		t.Run(want, func(t *testing.T) {
			e := newElectorate(t)
			next, seats := e.draft(50_000, []int{0, 1, 2}, 0)
			by := edit(e, &next, seats)
			raw := e.signed(max(by, 0), next, seats)
			if by < 0 {
				content := ProposalContent(e.c, next, seats)
				raw = NewProposal(content, 1, make([]byte, ed25519.SignatureSize))
			}
			_, err := e.c.ParseProposal(raw, e.sponsors)
			refused(t, err, InvalidFormat, want)
		})
	}
}

func withEpoch(c *Committee, epoch, start uint64) *Committee {
	next, err := NewCommittee(c.ChainID(), epoch, start, c.End(), c.LaneKind(), c.body.Members)
	if err != nil {
		panic(err)
	}
	return next
}

// votes returns some validators' succession votes for a proposal.
func (e *electorate) votes(p *Proposal, by ...int) (out []Word) {
	for _, i := range by {
		digest := SuccessionDigest(e.c.ID(), p.Hash())
		out = append(out, Word{uint64(i), ed25519.Sign(e.keys[i], digest[:])})
	}
	return out
}

// The previous committee suffices to verify a succession, and only its quorum can create one.
func TestSuccessionNeedsAQuorumOfItsPredecessor(t *testing.T) {
	e := newElectorate(t)
	p := e.propose(50_000, []int{0, 1, 2}, 0)
	if e.c.NewSuccession(p, e.votes(p, 0, 1)) != nil {
		t.Error("two of four make a succession")
	}
	s := e.c.NewSuccession(p, e.votes(p, 0, 2, 3))
	got, err := e.c.ParseSuccession(s.Encode())
	noError(t, err)
	equal(t, "committee", got.Proposal().Committee().ID(), p.Committee().ID())
	again, err := ProposalOf(s.Encode())
	noError(t, err)
	equal(t, "proposal", again.Hash(), p.Hash())
	other := e.propose(50_001, []int{0, 1, 2}, 0)
	for want, words := range map[string][]Word{
		"has weight 2 of 4":       e.votes(p, 0, 1),
		"strictly ascending":      append(e.votes(p, 2, 1), e.votes(p, 0)...),
		"at index 1":              e.votes(p, 0, 0, 1),
		"of validator 2 does not": append(e.votes(p, 0, 1), e.votes(other, 2)...),
		"signer 4 is not in":      append(e.votes(p, 0, 1), Word{4, make([]byte, ed25519.SignatureSize)}),
		"a signature has 3 bytes": append(e.votes(p, 0, 1), Word{2, []byte{1, 2, 3}}),
	} {
		_, err := e.c.ParseSuccession(encode(&successionBody{p.content, words}))
		refused(t, err, InvalidFormat, want)
	}
	for i := range s.raw {
		bad := slices.Clone(s.raw)
		bad[i] ^= 1
		if _, err := e.c.ParseSuccession(bad); err == nil {
			t.Fatalf("a succession with another byte %d is taken", i)
		}
	}
}

// A payment that was signed for one committee blocks its slot under the next committee until it expires. Anybody can
// have it executed, which would void a payment certified for that slot in the meantime.
func TestASlotWaitsForThePaymentOfAnotherCommittee(t *testing.T) {
	s := newScene(t, 10)
	tx := s.promise(s.pay(0, 1, 1, until(epochStart+500)))
	next := NewLedger(s.me.board, s.next)
	plan := func(now uint64) (Plan, error) {
		snap := NewSnapshot(Block{Number: now, Hash: common.Hash{1}, Time: now})
		snap.SetAccount(tx.Lane(), Account{Balance: *uint256.NewInt(10), Tip: tx.Lane().Genesis()})
		return next.Plan(tx.Lane(), snap, uint256.NewInt(1))
	}
	_, err := plan(epochStart + 499)
	refused(t, err, TemporaryUnavailable, "was signed for another committee")
	got, err := plan(epochStart + 500)
	noError(t, err)
	equal(t, "seq", got.Seq, 0)
}

// Validators sign for a successor from its start on. If later approvals counted, they could sign for two successors.
func TestChoiceIsFinalOnceItsEpochHasBegun(t *testing.T) {
	const start = 50_000
	e, all := newElectorate(t), []int{0, 1, 2, 3}
	first, second := e.propose(start, all), e.propose(10*start, all)
	for time, want := range map[uint64]*Proposal{start - 1: second, start: first} {
		election := e.election(ElectionState{})
		election.Read(2_000, e.approve(first, all...), e.proposal)
		election.Read(time, e.approve(second, all...), e.proposal)
		equal(t, "chosen", election.Chosen().Hash(), want.Hash())
	}
}

// BenchmarkElectionFlood reads a block that strangers have filled with approvals. A validator follows the chain no
// faster than that.
func BenchmarkElectionFlood(b *testing.B) {
	m, _ := members(0, equalWeights(4))
	c, err := NewCommittee(testChainID, 1, epochStart, epochEnd, PaymentLane, m)
	if err != nil {
		b.Fatal(err)
	}
	election := NewElection(c, []common.Address{{1}, {2}, {3}, {4}}, 600, ElectionState{})
	flood := make([]Approval, 10_000)
	for i := range flood {
		flood[i].Sponsor = common.Address{0xff, byte(i >> 8), byte(i)}
	}
	for b.Loop() {
		election.Read(2_000, flood, nil)
	}
}

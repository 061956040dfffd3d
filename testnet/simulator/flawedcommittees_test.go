package simulator

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// proposeFlaws gives a validator flawed responses to its poll for the next committee. They bypass the stream, because a
// validator polls too seldom.
func (w *world) proposeFlaws(d dice) {
	h := pick(d, w.honest(p2p.RoleValidator)...)
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		book, f := p.Validator.Successions(), w.newFlaws(d, p)
		for range 16 {
			flaw, resp := f.successor(book.Network())
			err := book.Take(p2p.SuccessionRequest{Committee: f.committee.ID()}, resp, nil)
			if w.count("flawed committees"); err == nil && book.Last().ID() == f.committee.ID() {
				w.fail(checkValid, "%s accepts a committee with %s", h.name, flaw)
			}
		}
	})
}

// wireCommittee is the RLP form of a committee.
type wireCommittee struct {
	ChainID, Epoch, Start, End, Kind uint64
	Members                          []fastpay.Member
	Terms                            []any `rlp:"tail"`
}

// successor returns a flawed proposal or succession.
func (f *flaws) successor(file *netfile.File) (flaw string, resp p2p.SuccessionResponse) {
	w, last := f.world, f.committee
	var (
		next    wireCommittee
		seats   []fastpay.Seat
		signers []int // of a succession; nil for a proposal
	)
	w.must(rlp.DecodeBytes(last.Encode(), &next))
	next.Epoch, next.Start = next.Epoch+1, chainNow()+1
	for _, m := range file.MembersOf(last.ID()) {
		seats = append(seats, fastpay.Seat{Name: m.Name, Sponsor: common.Address(m.Sponsor), Addresses: m.Addresses})
	}
	predecessor, proposer := last.ID(), f.keys[0]
	signSeat := func(i int, key ed25519.PrivateKey) {
		seats[i].Proof = ed25519.Sign(key, fastpay.SeatDigest(next.ChainID, next.Members[i], seats[i]).Bytes())
	}
	changes := edits{
		"another proposer's signature": func() { proposer = w.newVoteKey("forger") },
		"another predecessor":          func() { predecessor[0]++ },
		"another chain":                func() { next.ChainID++ },
		"a skipped epoch":              func() { next.Epoch++ },
		"an early start":               func() { next.Start = last.Start() },
		"an empty epoch":               func() { next.End = next.Start },
		"an impossible weight":         func() { next.Members[0].Weight = pick[uint64](f.dice, 0, 1<<32+1) },
		"no members":                   func() { next.Members, seats = nil, nil },
		"an unproved key":              func() { next.Members[0].Key[31]++ },
		"an invisible name":            func() { seats[0].Name += "\n" },
		"more than 768 KiB":            func() { seats[0].Proof = make([]byte, 768<<10) },
		"no signatures":                func() { signers = []int{} },
		"a repeated signature":         func() { signers = make([]int, last.Total()+1) },
	}
	if last.Len() > 1 {
		changes["unsorted members"] = func() { slices.Reverse(next.Members); slices.Reverse(seats) }
		changes["a shared sponsor"] = func() { seats[0].Sponsor = seats[1].Sponsor; signSeat(0, f.keys[0]) }
	}
	switch {
	case w.inVault():
		changes["another vault"] = func() { next.Terms = []any{common.Address{1}} }
		if last.Len() > 1 {
			changes["a shared voter"] = func() { next.Members[0].NodeKey = next.Members[1].NodeKey; signSeat(0, f.keys[0]) }
		}
	case w.inSubBlocks():
		changes["gas terms"] = func() { next.Terms = []any{[]uint{0, 2_000_000}} }
	default:
		fees := func(gas uint, fee []byte) {
			next.Terms = []any{[]any{uint(0), gas, fee, uint(0), file.Sponsors(last.ID())}}
		}
		changes["an impossible gas limit"] = func() { next.Terms = []any{[]uint{0, pick[uint](f.dice, 999_999, 30_000_001)}} }
		changes["explicit default terms"] = func() { next.Terms = []any{[]uint{0, 1_000_000}} }
		changes["too little gas for fees"] = func() { fees(1_999_999, []byte{1}) }
		changes["a fee above 2^64"] = func() { fees(2_000_000, bytes.Repeat([]byte{1}, 9)) }
		changes["a node key"] = func() { next.Members[0].NodeKey[0]++; signSeat(0, f.keys[0]) }
	}
	flaw = changes.apply(f.dice)
	content := w.encode(predecessor, &next, seats)
	hash := fastpay.ProposalDigest(content)
	if signers == nil {
		return flaw, p2p.SuccessionResponse{Proposals: [][]byte{fastpay.NewProposal(content, 0, ed25519.Sign(proposer, hash[:]))}}
	}
	var votes []fastpay.Word
	for _, i := range signers {
		votes = append(votes, fastpay.Word{Signer: uint64(i), Signature: ed25519.Sign(f.keys[i], fastpay.SuccessionDigest(predecessor, hash).Bytes())})
	}
	return flaw, p2p.SuccessionResponse{Successions: [][]byte{w.encode(rlp.RawValue(content), votes)}}
}

// editFiles draws network files with other times, and checks that exactly those of sections 1 and 8 are valid.
func (w *world) editFiles(d dice) {
	for range 16 {
		file, least := *w.network.File(), w.seconds(4)+3
		near := func(n uint64) uint64 { return n + pick[uint64](d, 0, 1, 1, 1, 20) - 1 }
		l := &file.Limits
		l.MinSettleSeconds = near(least)
		l.DefaultLifeSeconds = near(l.MinSettleSeconds)
		l.MaxLifeSeconds = near(pick(d, l.DefaultLifeSeconds, l.MinSettleSeconds+10, 86_400))
		valid := slices.IsSorted([]uint64{least, l.MinSettleSeconds, l.DefaultLifeSeconds, l.MaxLifeSeconds, 86_400}) &&
			l.MaxLifeSeconds >= l.MinSettleSeconds+10
		if first := file.Committees[0]; d.chance(50) {
			next := first
			next.Epoch, next.Start, next.End = near(first.Epoch+1), near(first.End), first.End+3_600
			file.Committees = []netfile.Committee{first, next}
			valid = valid && !w.inVault() && next.Epoch > first.Epoch && next.Start >= first.End
		}
		if err := file.Validate(); valid != (err == nil) {
			w.fail(checkValid, "a network file with %d committees and the limits %+v has the result %v", len(file.Committees), *l, err)
		}
	}
}

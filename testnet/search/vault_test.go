//go:build e2e

package search

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
)

var vaultAddress = common.Address{0xaa, 1}

// newVaultCommittee returns a committee of a version 2 vault, which lasts from start until it is replaced.
func (n *network) newVaultCommittee(epoch, start uint64, members []fastpay.Member) *fastpay.Committee {
	for i, key := range n.voteKeys {
		voter, err := fastpay.VaultKey(key)
		n.must(err)
		members[i].NodeKey = fastpay.VaultVoter(voter)
	}
	c, err := fastpay.NewVaultCommitteeV2(chainID, epoch, start, epochEnd, vaultAddress, members)
	n.must(err)
	c, err = c.WithFees(fastpay.Fees{Base: units(n.fee)}, nil)
	n.must(err)
	return c
}

// appointInVault creates the committees and the rules of a vault. A second committee ends the first one's epoch early, by
// a succession.
func (n *network) appointInVault(members []fastpay.Member) {
	first := n.newVaultCommittee(1, epochStart, members)
	n.committees = []*fastpay.Committee{first}
	n.rules = n.newRules()
	if n.handover == 0 {
		return
	}
	next := n.newVaultCommittee(2, timeOf(n.handover), members)
	seats, sponsors := make([]fastpay.Seat, len(members)), make([]common.Address, len(members))
	for i := range seats {
		sponsors[i] = common.Address{0xbb, byte(i)}
		seats[i] = fastpay.Seat{Name: fmt.Sprint("validator-", i), Sponsor: sponsors[i]}
	}
	content := fastpay.ProposalContent(first, next, seats)
	proposal, err := first.ParseProposal(fastpay.NewProposal(content, 0, ed25519.Sign(n.voteKeys[0], fastpay.ProposalDigest(content).Bytes())), sponsors)
	n.must(err)
	var votes []fastpay.Word
	for i, key := range n.voteKeys {
		voter, err := fastpay.VaultKey(key)
		n.must(err)
		forContract, err := fastpay.SignForVault(fastpay.VaultSuccessorDigest(first.ID(), next.ID()), voter)
		n.must(err)
		forPeers := ed25519.Sign(key, fastpay.SuccessionDigest(first.ID(), proposal.Hash()).Bytes())
		votes = append(votes, fastpay.Word{Signer: uint64(i), Signature: append(forPeers, forContract[:]...)})
	}
	n.must(n.rules.Succeed(first.NewSuccession(proposal, votes)))
	n.committees = n.rules.Committees()
}

// forgeable returns the payments that the keys of a replaced committee can certify at a tick. In ordinary accounts such a
// QC adds nothing to what a payer can do alone.
func (n *network) forgeable(tick uint8) (forged set) {
	if !n.vault || n.handover == 0 || tick < n.handover {
		return 0
	}
	for i, p := range n.universe.payments {
		if p.committee == 0 {
			forged |= only(i)
		}
	}
	return forged
}

// cosigner is an honest validator with all evidence that exists.
type cosigner struct {
	validator                   int
	promised, certified, signed set
}

// checkCosigning checks that no honest validator cosigns a payment without its own vote or a QC, or for another committee.
// A cosigned batch then settles only payments for which a QC could be assembled, which the reference ledger relies on.
func (s *search) checkCosigning(st *state, now situation) {
	for v := range s.honest {
		k := cosigner{v, st.votes[v], now.certified, now.signed}
		if !s.checked.cosigners.first(k) {
			continue
		}
		p := s.newPeer(evidence{k.promised, k.certified, k.signed})
		for i, payment := range s.payments {
			if k.promised.has(i) {
				p.stored(p.board.AddBatch(payment.votes[v]))
			}
			if s.dishonest > 0 {
				p.stored(p.board.AddBatch(payment.votes[len(s.honest)]))
			}
		}
		for i, payment := range s.payments {
			for committee, c := range s.committees {
				if p.board.MayCosign(c, v, payment.tx.ID()) && (committee != payment.committee || !(k.promised | k.certified).has(i)) {
					s.violate("an honest validator with votes for %s cosigns %s for epoch %d", s.names(k.promised), payment.name, c.Epoch())
				}
			}
		}
	}
}

// cosignFailure returns the reason why validators with the follower's evidence cannot settle a closure as a cosigned batch,
// or "". A quorum may need a validator that has voted for none of the payments, so the follower has no votes of its own.
func (f *follower) cosignFailure(closure []*fastpay.Tx) string {
	list := vaultlist.List{Committee: f.committees[f.paymentOf(closure[len(closure)-1]).committee]}
	for _, tx := range closure {
		if !f.board.MayCosign(list.Committee, 0, tx.ID()) || !list.AddPayment(tx, true) {
			return "cannot cosign a batch with " + f.paymentOf(tx).name
		}
	}
	return f.listFailure(&list, closure)
}

// proofFailure returns the reason why the follower cannot settle a closure with the QCs that it holds, or "".
func (f *follower) proofFailure(closure []*fastpay.Tx) string {
	var list vaultlist.List
	for _, tx := range closure {
		qc, held := f.board.QC(tx.ID())
		if !held {
			return "has no QC for " + f.paymentOf(tx).name
		}
		if !list.Add(qc, true) { // it has another committee, and starts the next batch
			n := len(list.Payments)
			return cmp.Or(f.proofFailure(closure[:n]), f.proofFailure(closure[n:]))
		}
	}
	weights := make([]uint64, len(closure))
	for _, proof := range list.Proofs {
		weights[proof.Payment.Int64()] += list.Committee.Weight(int(proof.Signer.Int64()))
	}
	for k, weight := range weights {
		if 3*weight <= 2*list.Committee.Total() {
			return "submits no quorum for " + f.paymentOf(closure[k]).name
		}
	}
	return f.listFailure(&list, closure)
}

// listFailure compares the payments that the contract would receive with the closure that the reference ledger executes.
func (n *network) listFailure(list *vaultlist.List, closure []*fastpay.Tx) string {
	equal := func(x *big.Int, amount uint16) bool { return x.IsUint64() && x.Uint64() == uint64(amount) }
	for k, tx := range closure {
		got, want := list.Payments[k], n.paymentOf(tx)
		if got.From != n.addresses[want.from] || got.To != n.addresses[want.to] || got.Seq != uint64(want.seq) || got.Payout != want.payout ||
			got.ValidBefore != timeOf(want.expiry) || !equal(got.Amount, want.amount) || !equal(got.Fee, want.fee) {
			return "submits a different payment in place of " + want.name
		}
	}
	return ""
}

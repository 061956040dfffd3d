// Package vaultlist builds the calls that settle certified payments in a vault. Validators and payees both use it.
package vaultlist

import (
	"cmp"
	"maps"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// Limits of one call of settle. Nodes take transactions of up to 131,072 bytes and 30,000,000 gas.
const (
	maxSettleInput = 120_000
	maxSettleGas   = 28_000_000
)

// What settle costs at most, in gas. New says what a payee costs who was never paid inside.
const (
	gasSettle  = 120_000 // of the call, with a committee
	gasMember  = 1_500
	gasVote    = 7_000 // of a member that signs the list
	gasPayment = 60_000
	gasNew     = 255_000
	gasOutside = 320_000   // of a payout, to somebody who has nothing outside
	gasPayout  = 1_400_000 // that has to be left when its turn comes
	gasProof   = 9_000
	gasStep    = 900 // of a proof's path
	gasByte    = 16  // of input
)

// Bytes of the call.
const (
	sizeSettle  = 1_000
	sizeMember  = 4 * 32 // with its signature of the list
	sizePayment = 11 * 32
	sizeProof   = 9 * 32
)

// List is certified payments of one committee on their way to the contract. Either each brings the votes of its QC
// ([List.Add]), or members sign the list as a whole ([List.AddPayment], [List.Cosign]), which costs a fraction.
type List struct {
	Committee *fastpay.Committee
	Payments  []vault.Payment
	Proofs    []vault.Proof
	// MaxGas bounds the gas limit of the call; 0 selects the default. The first payment is always added.
	MaxGas uint64

	ids   []fastpay.ID
	votes []vault.Vote
	made  [][2]common.Address // token and owner of the new accounts whose gas is counted

	gas, size, payout uint64
}

// Signatures are those of members under a list, by signer index; see [fastpay.Committee.SignList].
type Signatures map[int][64]byte

// Add puts a certified payment at the end. isNew says that its payee has no account inside yet. It reports false, and
// changes nothing, if one transaction cannot take both that and what was there.
func (l *List) Add(qc *fastpay.QC, isNew bool) bool {
	if len(l.Payments) > 0 && l.Committee.ID() != qc.Committee().ID() {
		return false
	}
	next := *l
	next.Committee = qc.Committee()
	for _, c := range qc.Certificates() {
		p := ProofOf(len(l.Payments), c)
		next.Proofs = append(next.Proofs, p)
		next.gas += gasProof + uint64(len(p.Path))*gasStep
		next.size += sizeProof + 32*uint64(len(p.Path))
	}
	if !next.AddPayment(qc.Tx(), isNew) {
		return false
	}
	*l = next
	return true
}

// AddPayment is [List.Add] for a payment that comes without votes. The list's Committee must be set.
func (l *List) AddPayment(tx *fastpay.Tx, isNew bool) bool {
	payment, next := PaymentOf(tx), *l
	next.Payments, next.ids = append(l.Payments, payment), append(l.ids, tx.ID())
	next.gas += gasPayment
	next.size += sizePayment + (uint64(len(payment.Signature))+31)/32*32
	if payee := [2]common.Address{payment.Asset, payment.To}; isNew && !slices.Contains(l.made, payee) {
		next.made, next.gas = append(l.made, payee), next.gas+gasNew
	}
	if payment.Payout {
		next.gas, next.payout = next.gas+gasOutside, gasPayout
	}
	if len(l.Payments) > 0 && (len(next.ids) > fastpay.MaxList || next.Gas() > cmp.Or(l.MaxGas, maxSettleGas) || next.bytes() > maxSettleInput) {
		return false
	}
	*l = next
	return true
}

// IDs are those of the payments, in their order: what members sign. Do not modify.
func (l *List) IDs() []fastpay.ID { return l.ids }

// Cosign adds the members' signatures, once all payments are there.
func (l *List) Cosign(signatures Signatures) {
	l.votes = nil
	for _, signer := range slices.Sorted(maps.Keys(signatures)) {
		s := signatures[signer]
		l.votes = append(l.votes, vault.Vote{Signer: big.NewInt(int64(signer)), R: common.Hash(s[:32]), Vs: common.Hash(s[32:])})
	}
}

// bytes is the most that the call has.
func (l *List) bytes() uint64 { return sizeSettle + uint64(l.Committee.Len())*sizeMember + l.size }

// Gas is the gas limit that the call needs.
func (l *List) Gas() uint64 {
	return gasSettle + uint64(l.Committee.Len())*(gasMember+gasVote) + l.gas + l.payout + l.bytes()*gasByte
}

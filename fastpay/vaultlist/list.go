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

const (
	// BlockGas is the gas that all contract calls of one block share. A block takes a call only if the call's gas limit
	// fits into what is left.
	BlockGas = 30_000_000
	// DefaultMaxGas is the default bound of a list's gas limit. Such a list fits into a block that is three quarters full.
	DefaultMaxGas = BlockGas / 4

	// maxSettleInput keeps a call below the 131,072 bytes that nodes accept.
	maxSettleInput = 120_000
)

// Upper bounds of the gas that settle uses.
const (
	gasSettle  = 100_000 // the transaction, and reading the committee's epoch
	gasMember  = 1_500
	gasVote    = 7_000     // a validator's signature of the list
	gasPayment = 44_000    // with cold accounts, a passkey's signature and a token policy
	gasNew     = 250_000   // a payee without an account in the vault
	gasOutside = 320_000   // a payout or a transfer of fees, to an account without a balance
	gasPayout  = 1_400_000 // must be left when a payout starts
	gasProof   = 9_000
	gasStep    = 900 // one hash of a proof's path
	gasByte    = 16
)

// gasTypical is the gas that a payment to an existing account typically uses.
const gasTypical = 25_000

// Bytes of the call.
const (
	sizeSettle  = 1_000
	sizeMember  = 4 * 32 // with its signature of the list
	sizePayment = 12 * 32
	sizeProof   = 9 * 32
)

// ExpectedGas estimates the block space that a payment takes in a list. isNew says that its payee has no account in the
// vault yet.
func ExpectedGas(tx *fastpay.Tx, isNew bool) uint64 {
	switch {
	case tx.Envelope().Payout:
		return gasTypical + gasOutside
	case isNew:
		return gasTypical + gasNew
	}
	return gasTypical
}

// GasAlone returns the gas limit of a cosigned list that holds only one payment, with the given envelope, to a new payee.
// No payment adds more than this to a cosigned list.
func GasAlone(c *fastpay.Committee, e *fastpay.Envelope, signatureSize int) uint64 {
	l := List{Committee: c}
	l.count(e, signatureSize, true, !e.Fee.IsZero())
	return l.Gas()
}

// List is a settlement batch: certified payments of one committee that one contract call settles. Either each payment
// carries the votes of its QC ([List.Add]), or validators sign the whole list ([List.AddPayment], [List.Cosign]), which
// costs far less gas.
type List struct {
	Committee *fastpay.Committee
	Payments  []vault.Payment
	Proofs    []vault.Proof
	// MaxGas bounds the gas limit of the call; 0 selects [DefaultMaxGas]. The first payment is always added.
	MaxGas uint64

	ids         []fastpay.ID
	votes       []vault.Vote
	newAccounts [][2]common.Address // token and owner of the new accounts whose gas is counted
	feeTokens   []common.Address    // tokens whose transfer of fees is counted

	gas, size, payout uint64
	expected          uint64 // see [List.ExpectedGas]
}

// Signatures holds the validators' signatures of a list, by signer index. See [fastpay.Committee.SignList].
type Signatures map[int][64]byte

// Add appends a certified payment. isNew says that its payee has no account in the vault yet. Add reports false, and
// changes nothing, if the payment does not fit into the same transaction.
func (l *List) Add(qc *fastpay.QC, isNew bool) bool {
	if len(l.Payments) > 0 && l.Committee.ID() != qc.Committee().ID() {
		return false
	}
	next := *l
	next.Committee = qc.Committee()
	for _, c := range qc.Certificates() {
		p := ProofOf(len(l.Payments), c)
		next.Proofs = append(next.Proofs, p)
		gas, size := gasProof+uint64(len(p.Path))*gasStep, sizeProof+32*uint64(len(p.Path))
		next.gas, next.size, next.expected = next.gas+gas, next.size+size, next.expected+gas+size*gasByte
	}
	if !next.AddPayment(qc.Tx(), isNew) {
		return false
	}
	*l = next
	return true
}

// AddPayment is like [List.Add] for a payment without votes. The list's Committee must be set.
func (l *List) AddPayment(tx *fastpay.Tx, isNew bool) bool {
	payment, next := PaymentOf(tx), *l
	next.Payments, next.ids = append(l.Payments, payment), append(l.ids, tx.ID())
	e := tx.Envelope()
	payee := [2]common.Address{e.Asset, e.Recipient}
	if isNew = isNew && !slices.Contains(l.newAccounts, payee); isNew {
		next.newAccounts = append(l.newAccounts, payee)
	}
	firstFee := !e.Fee.IsZero() && !slices.Contains(l.feeTokens, e.Asset)
	if firstFee {
		next.feeTokens = append(l.feeTokens, e.Asset)
	}
	next.count(&e, len(payment.Signature), isNew, firstFee)
	next.expected += ExpectedGas(tx, isNew)
	if len(l.Payments) > 0 && (len(next.ids) > fastpay.MaxList || next.Gas() > cmp.Or(l.MaxGas, DefaultMaxGas) || next.bytes() > maxSettleInput) {
		return false
	}
	*l = next
	return true
}

// count adds the gas and the bytes of a payment.
func (l *List) count(e *fastpay.Envelope, signatureSize int, isNew, firstFee bool) {
	l.gas += gasPayment
	l.size += sizePayment + (uint64(signatureSize)+31)/32*32
	if isNew {
		l.gas += gasNew
	}
	if firstFee {
		l.gas += gasOutside
	}
	if e.Payout {
		l.gas, l.payout = l.gas+gasOutside, gasPayout
	}
}

// IDs returns the ids of the payments in order, which is what validators sign. Do not modify.
func (l *List) IDs() []fastpay.ID { return l.ids }

// Cosign adds the validators' signatures. Call it after all payments were added.
func (l *List) Cosign(signatures Signatures) {
	l.votes = nil
	for _, signer := range slices.Sorted(maps.Keys(signatures)) {
		s := signatures[signer]
		l.votes = append(l.votes, vault.Vote{Signer: big.NewInt(int64(signer)), R: common.Hash(s[:32]), Vs: common.Hash(s[32:])})
	}
}

// bytes returns an upper bound of the calldata's size.
func (l *List) bytes() uint64 { return sizeSettle + uint64(l.Committee.Len())*sizeMember + l.size }

// Gas returns the gas limit that the call needs.
func (l *List) Gas() uint64 {
	return gasSettle + uint64(l.Committee.Len())*(gasMember+gasVote) + l.gas + l.payout + l.bytes()*gasByte
}

// ExpectedGas estimates the block space that the list's payments and their proofs take. It is less than [List.Gas], which
// allows for the most expensive accounts and signatures.
func (l *List) ExpectedGas() uint64 { return l.expected }

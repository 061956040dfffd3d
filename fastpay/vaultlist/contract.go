package vaultlist

import (
	"math/big"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// CommitteeOf converts a committee to the contract's type.
func CommitteeOf(c *fastpay.Committee) vault.Committee {
	out := vault.Committee{Body: c.VaultBody(), Start: c.Start(), End: c.End()}
	for i := range c.Len() {
		m := c.Member(i)
		out.Members = append(out.Members, vault.Member(common.Address(m.NodeKey[12:]), uint32(m.Weight)))
	}
	return out
}

// VersionOf returns the contract version of a committee's vault.
func VersionOf(c *fastpay.Committee) vault.Version { return vault.Version(c.VaultVersion()) }

// PaymentOf converts a payment to the contract's type.
func PaymentOf(tx *fastpay.Tx) vault.Payment {
	e := tx.Envelope()
	return vault.Payment{
		Asset: e.Asset, From: e.Sender, Seq: e.Seq, To: e.Recipient, Amount: e.Amount.ToBig(), Fee: e.Fee.ToBig(), Payout: e.Payout,
		ValidBefore: e.ValidBefore, Context: e.VaultContext(), Signature: tx.Signature(),
	}
}

// ProofOf converts a vote to the contract's type. payment is the index of its payment in the list.
func ProofOf(payment int, c *fastpay.Certificate) vault.Proof {
	index, count, path, signature := c.Proof()
	return vault.Proof{
		Payment: big.NewInt(int64(payment)), Signer: big.NewInt(int64(c.Signer())),
		Index: new(big.Int).SetUint64(index), Count: new(big.Int).SetUint64(count), Path: path,
		R: common.Hash(signature[:32]), Vs: common.Hash(signature[32:]),
	}
}

// Input returns the calldata of settle.
func (l *List) Input() []byte {
	return VersionOf(l.Committee).EncodeSettle(CommitteeOf(l.Committee), l.Payments, l.votes, l.Proofs)
}

package vaultlist

import (
	"math/big"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// CommitteeOf returns a committee for the contract.
func CommitteeOf(c *fastpay.Committee) vault.Committee {
	out := vault.Committee{Body: c.VaultBody(), Start: c.Start(), End: c.End()}
	for i := range c.Len() {
		m := c.Member(i)
		out.Members = append(out.Members, vault.Member(common.Address(m.NodeKey[12:]), uint32(m.Weight)))
	}
	return out
}

// VersionOf returns the version of the contract of a vault's committee.
func VersionOf(c *fastpay.Committee) vault.Version { return vault.Version(c.VaultVersion()) }

// PaymentOf returns a payment for the contract.
func PaymentOf(tx *fastpay.Tx) vault.Payment {
	e := tx.Envelope()
	return vault.Payment{
		Asset: e.Asset, From: e.Sender, Seq: e.Seq, To: e.Recipient, Amount: e.Amount.ToBig(), Fee: e.Fee.ToBig(), Payout: e.Payout,
		ValidBefore: e.ValidBefore, Context: e.VaultContext(), Signature: tx.Signature(),
	}
}

// ProofOf returns a member's vote for the payment at a place of a list.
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

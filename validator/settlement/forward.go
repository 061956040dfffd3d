// Package settlement forwards to package vaultlist, which builds the calls that settle payments in a vault.
package settlement

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// List is [vaultlist.List].
type List = vaultlist.List

// Signatures is [vaultlist.Signatures].
type Signatures = vaultlist.Signatures

// CommitteeOf calls [vaultlist.CommitteeOf].
func CommitteeOf(c *fastpay.Committee) vault.Committee { return vaultlist.CommitteeOf(c) }

// PaymentOf calls [vaultlist.PaymentOf].
func PaymentOf(tx *fastpay.Tx) vault.Payment { return vaultlist.PaymentOf(tx) }

// ProofOf calls [vaultlist.ProofOf].
func ProofOf(payment int, c *fastpay.Certificate) vault.Proof { return vaultlist.ProofOf(payment, c) }

// Appointment calls [vaultlist.Appointment].
func Appointment(predecessor *fastpay.Committee, s *fastpay.Succession) (input []byte, gas uint64) {
	return vaultlist.Appointment(predecessor, s)
}

// Package settlement forwards to package vaultlist, which builds the calls that settle payments in a vault.
package settlement

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// List is a [vaultlist.List] under its earlier name.
type List vaultlist.List

// Signatures is [vaultlist.Signatures] under its earlier name.
type Signatures map[int][64]byte

// Add calls [vaultlist.List.Add].
func (l *List) Add(qc *fastpay.QC, isNew bool) bool { return (*vaultlist.List)(l).Add(qc, isNew) }

// AddPayment calls [vaultlist.List.AddPayment].
func (l *List) AddPayment(tx *fastpay.Tx, isNew bool) bool {
	return (*vaultlist.List)(l).AddPayment(tx, isNew)
}

// IDs calls [vaultlist.List.IDs].
func (l *List) IDs() []fastpay.ID { return (*vaultlist.List)(l).IDs() }

// Cosign calls [vaultlist.List.Cosign].
func (l *List) Cosign(signatures Signatures) {
	(*vaultlist.List)(l).Cosign(vaultlist.Signatures(signatures))
}

// Gas calls [vaultlist.List.Gas].
func (l *List) Gas() uint64 { return (*vaultlist.List)(l).Gas() }

// Input calls [vaultlist.List.Input].
func (l *List) Input() []byte { return (*vaultlist.List)(l).Input() }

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

package devchain

import (
	"errors"
	"slices"

	"github.com/ethereum/go-ethereum/params"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// The gas schedule. The constants reproduce measurements on Tempo at T4: a transfer uses 52,570 with the protocol
// nonce, 57,770 with a nonce key, 302,570 with the first use of a nonce, and 549,770 if the recipient is also new.
// Costs that were not measured are estimates.
const (
	gasTransaction = 21_000
	gasCall        = 31_570
	gasNonceKey    = 5_200   // a key that was used before
	gasFirstNonce  = 250_000 // nonce 0 of any key, instead of gasNonceKey
	gasExpiring    = 13_000  // an expiring nonce
	gasNewBalance  = 247_200 // a balance that was zero
	gasMemo        = 2_500   // the second log; estimate
	gasP256        = 5_000   // P256 and WebAuthn signatures
	gasVerify      = 3_000   // a signature that a contract verifies

	// Costs of contracts in addition to Ethereum's (TIP-1000).
	gasNewSlot  = 250_000 - params.SstoreSetGasEIP2200
	gasCreate   = 500_000
	gasCodeByte = 1_000 - params.CreateDataGas
)

// maxTransactionGas is the highest gas limit of one transaction.
const maxTransactionGas = 30_000_000

var errOutOfGas = errors.New("out of gas")

// gasMeter counts the gas of one transaction.
type gasMeter struct {
	limit, used uint64
}

// charge consumes gas. If too little is left, it consumes the rest and returns errOutOfGas.
func (m *gasMeter) charge(gas uint64) error {
	if gas > m.limit-m.used {
		m.used = m.limit
		return errOutOfGas
	}
	m.used += gas
	return nil
}

// intrinsicGas returns the gas that a transaction uses before its first call.
func intrinsicGas(s *signedTx) uint64 {
	gas := uint64(gasTransaction)
	switch {
	case s.expiring():
		gas += gasExpiring
	case s.tx.Nonce == 0:
		gas += gasFirstNonce
	case !s.tx.NonceKey.IsZero():
		gas += gasNonceKey
	}
	if s.kind == tx76.P256 || s.kind == tx76.WebAuthn {
		gas += gasP256
	}
	return gas
}

// generalGasLimit is the gas that the transactions of a block share if they are not in the payment lane.
const generalGasLimit = 30_000_000

// isPayment reports whether a transaction belongs to the payment lane (TIP-1010): all its calls go to TIP-20 tokens.
// Tempo also restricts their functions (TIP-1045), but permits those that a token of this chain has.
func isPayment(tx *tx76.Transaction) bool {
	return !slices.ContainsFunc(tx.Calls, func(c tx76.Call) bool { return c.To == nil || !tempo.IsTIP20(*c.To) })
}

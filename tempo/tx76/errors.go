package tx76

import "errors"

// Sentinel errors, one for each way in which a caller should react. Every error of this package wraps exactly one of
// them.
var (
	// ErrMalformed means that bytes are not the canonical encoding of a 0x76 transaction. They can never become valid,
	// so they can be rejected permanently.
	ErrMalformed = errors.New("malformed 0x76 transaction")

	// ErrSignature means that a signature has an unknown format or does not verify.
	ErrSignature = errors.New("invalid signature")

	// ErrNotSponsored means that an operation requires a sponsor but the transaction has none: the sender signed the
	// self-paid form, or the sponsor's signature is still missing.
	ErrNotSponsored = errors.New("transaction has no sponsor")

	// ErrReceivePolicy means that the payee's receive policy refuses a transfer (TIP-1028). The transfer would succeed
	// without crediting the payee.
	ErrReceivePolicy = errors.New("the payee's receive policy refuses the transfer")

	// ErrUnbacked means that a payment's vault cannot pay out what it owes: it holds too little of the token, or the
	// issuer blocks its transfers.
	ErrUnbacked = errors.New("the vault cannot pay out what it owes")

	// ErrVaultPayee means that a payment goes from one vault to another, where the money would have no owner.
	ErrVaultPayee = errors.New("the payee is a vault")
)

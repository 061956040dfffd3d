package tx76

import "errors"

// Sentinel errors, one for each decision a caller takes. Every error of this
// package wraps exactly one of them.
var (
	// ErrMalformed marks bytes that are not a 0x76 transaction or not the only
	// encoding of one. No peer can make them valid: refuse them for ever.
	ErrMalformed = errors.New("malformed 0x76 transaction")

	// ErrSignature marks a signature that has no accepted form or does not
	// verify over the hash it was given for.
	ErrSignature = errors.New("invalid signature")

	// ErrNotSponsored is returned when a sponsor is asked for, or asked to
	// sign, where the transaction has none: the sender signed the self-paid
	// form, or the sponsor's signature is still missing.
	ErrNotSponsored = errors.New("transaction has no sponsor")

	// ErrReceivePolicy marks a transfer that the payee's receive policy refuses (TIP-1028):
	// it would succeed, and the payee would have nothing.
	ErrReceivePolicy = errors.New("the payee's receive policy refuses the transfer")

	// ErrUnbacked marks a payment in a vault that could not pay out what it owes: it is short
	// of the token, or the issuer lets none of it leave.
	ErrUnbacked = errors.New("the vault cannot pay out what it owes")

	// ErrVaultPayee marks a payment from one vault to another, where the money would belong to nobody.
	ErrVaultPayee = errors.New("the payee is a vault")
)

package fastpay

// Limits of the protocol (section 8). They determine validity, so every peer applies the same ones.
const (
	// MaxMessageSize bounds a gossip payload, and with it the memory of a queue of 1,024 messages. 64 payments take 16
	// KiB, or 165 KiB at worst. Fewer may fit with their parents' QCs: publishers then split the list, and omit QCs
	// that fit in no message.
	MaxMessageSize = 256 << 10

	// MaxQCSize bounds a QC. In the worst case, 1,024 validators of equal weight each signed a full batch. That gives
	// 1,024 certificates of 411 bytes (64 for the signature, 330 for a path of ten hashes) and a payment of 2,700
	// bytes, or 424 kB. Even a quorum of 683 takes 284 kB, which exceeds MaxMessageSize, so such QCs are fetched by
	// sync.
	MaxQCSize = 512 << 10

	// MaxPayments is the most payments in one tx message. A full message cuts the overhead per payment by a factor of
	// 15, and is still small enough to retry.
	MaxPayments = 64

	// MaxBatch is the most votes that one signature covers. A Merkle path then has at most ten hashes, and a group
	// commit never waits for a larger batch.
	MaxBatch = 1024

	// MaxParents is the most incoming payments that one payment may cite.
	MaxParents = 8

	// MaxDepth bounds chains of unexecuted credits, and a validator's votes in one lane above the last certified slot.
	// It keeps a decision within microseconds.
	MaxDepth = 32

	// MaxMembers is the size of the largest committee.
	MaxMembers = 1024

	// MaxWeight is the largest weight of one validator. Sums of weights then fit in a uint64.
	MaxWeight = 1 << 32

	// maxSignature bounds the payer's signature: a WebAuthn payload is at most
	// 2,048 bytes plus its kind byte (see the signature encodings of Tempo transactions).
	maxSignature = 2049

	// PaymentGas is the default gas limit of payments, and the lowest that a committee can set. Since Tempo's T1, the
	// first payment of a lane to a new account costs about 550,000 gas.
	PaymentGas = 1_000_000

	// FeePaymentGas is the lowest gas limit of a committee with fees in ordinary accounts. The fee is a second
	// transfer, and its recipient must not be able to make the payment run out of gas by refusing it.
	FeePaymentGas = 2_000_000

	// maxGas is Tempo's gas limit for a transaction.
	maxGas = 30_000_000
)

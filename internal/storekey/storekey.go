// Package storekey lists the key prefixes of a peer's database.
//
// A store holds the prefixes of the Peer group and those of one role, so different roles may use the same prefix. The
// values are part of the store format and must not change. Each comment gives the rest of the key and the value; a
// comment without an arrow describes a single key.
package storekey

// Prefixes of all roles.
const (
	PeerFormat       = 'z' // store format
	PeerGenesis      = 'n' // genesis hash of the chain
	PeerPage         = 'l' // page number → checksum and evidence log
	PeerEvidence     = 'e' // offence → evidence of equivocation
	PeerCursors      = 'c' // sync positions at other peers
	PeerHistory      = 'P' // position → entry of a wallet's history
	PeerHistoryIndex = 'I' // tx id → position in that history
	PeerOutcome      = 'N' // account ‖ nonce key → transaction that used the lane's last slot
	PeerRemnant      = 'Z' // lane id → remnant of its evicted payments
	PeerSuccession   = 'S' // epoch → succession
	PeerPayment1     = 'p' // tx id → payment and votes of store format 1
	PeerPaid1        = 'j' // tx id → own payment of store format 1

	PeerAddresses   = "Oa" // peer id → addresses of a validator that has moved
	PeerNetwork     = "Of" // parts and validators of the last network file without an unchecked recovery
	PeerRecovery    = "Or" // proposal hash of a recovery → 1 once it has been checked
	PeerNoteKeys    = "Ok" // ring of note keys, at validators and aggregators
	PeerSealedNotes = "On" // ring of sealed notes, at validators and aggregators
)

// Prefixes of validators.
const (
	ValidatorSigned   = 's' // root of a vote batch → empty
	ValidatorVote1    = 'v' // tx id → empty; votes of store format 1
	ValidatorGuard    = 'g' // guard record
	ValidatorElection = 'E' // election state
	ValidatorProposal = 'A' // committee ‖ hash → proposal that the operator approved
	ValidatorBudget   = 'B' // used part of the hourly gas budget
)

// Prefixes of clients.
const (
	ClientOnce           = 'q'  // SHA-256 of an idempotency key → tx id
	ClientIntended       = 'Q'  // the same, until the payment itself is synced to disk
	ClientCharge         = 'L'  // idempotency key → charge against a spending limit
	ClientFee            = 'G'  // tx id, or a random key for a vault call → chain fee of self-settlement
	ClientOtherSigner    = 'y'  // account → id of a payment that another wallet signed
	ClientPaidRequest    = "Vr" // tx id of an own payment → hash of the payment request that it has paid
	ClientVaultOrder     = "Vo" // hash of an idempotency key → deposit or step of an exit
	ClientRequest        = 'r'  // note hash → payment request
	ClientOldRequest     = 'R'  // creation time ‖ note hash → request that was evicted
	ClientRemovedRequest = 'D'  // creation time ‖ note hash → request that was removed
	ClientEndedRequest   = 'H'  // note hash → key of the newest evicted or removed request; without a hash, marks a complete index
	ClientRefund         = 'F'  // note hash ‖ creation time of the request ‖ index → refund; tx id ‖ zero time for an order without one
	ClientTransferCursor = "Xc" // position up to which transfers were read
	ClientTransferTime   = "Xt" // time of the block before that position
	ClientTransferPayee  = "Xa" // account → first unread block, or 0 if the cursor applies

	ClientOrder            = 't'  // tx id → incoming order, or empty after its details were pruned
	ClientOrderQC          = 'C'  // order number → QC
	ClientOrderCommittee   = 'W'  // committee id → committee of those QCs
	ClientOrderPosition    = 'k'  // order number ‖ tx id → marker if the order is in a terminal stage, else empty
	ClientUndelivered      = 'u'  // message number ‖ tx id → message kind
	ClientEvent            = 'M'  // event number ‖ tx id → message kind
	ClientPaid             = 'w'  // note hash ‖ asset → amount paid for a request
	ClientRequestOrder     = 'T'  // note hash ‖ creation time of the request ‖ order number → tx id
	ClientRequestOrderEnd  = 'K'  // order number up to which ClientRequestOrder is complete
	ClientOrderLag         = 'J'  // bound on the time from a payment to its acceptance
	ClientAwaitingTransfer = "Yw" // block ‖ log index → transfer in a lane whose payment is still unknown
	ClientTransferOrder    = "Ys" // hash of a payment's effect → transfer that was booked in its place

	ClientNoteLetter   = "Ol" // tx id → outgoing note that is pending
	ClientNoteDelivery = "Od" // tx id → delivery result of that note
	ClientNoteExpected = "Oe" // tx id → incoming note that is expected
	ClientNoteText     = "Ot" // tx id → text of an incoming note, or empty if it never arrived
)

// Prefixes of aggregators.
const (
	AggregatorState    = 'm' // archive state
	AggregatorEntry    = 'a' // tx id → archived payment
	AggregatorPosition = 'i' // position → tx id
	AggregatorAccount  = 'x' // account ‖ position → tx id
	AggregatorChainTx  = 'h' // hash of the chain transaction → tx id
	AggregatorOpen     = 'o' // id of a payment that is not final → 1 if it is certified
	AggregatorFinal    = 'f' // time of finalization ‖ tx id → empty
	AggregatorDropped  = 'd' // id of a pruned payment that the Board still holds → empty
	AggregatorPlanned  = 'b' // sub-prefix ‖ key → payments planned for an idempotency key
	AggregatorTerm     = 'T' // search term ‖ position → tx id
	AggregatorIndexed  = 'U' // position up to which AggregatorTerm is complete
)

// Prefixes of signers.
const (
	SignerKey         = 'k' // public vote key
	SignerVotes       = 'v' // committee id ‖ asset ‖ sender ‖ seq → votes
	SignerSuccession  = 's' // committee id → proposal hash of its successor
	SignerAppointment = 'a' // committee id → id of its successor in a vault
)

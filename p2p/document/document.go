package document

import "github.com/allegro-p2p/allegro/p2p/replica"

// Readiness reports whether the peer is connected to enough of its committee.
type Readiness struct {
	Mesh      bool     `json:"mesh"`   // every reachable validator is connected and in the gossip mesh
	Quorum    bool     `json:"quorum"` // the reachable validators can certify a payment
	Weight    uint64   `json:"weight"` // of the reachable validators
	Threshold uint64   `json:"threshold"`
	Total     uint64   `json:"total"`
	Waiting   []string `json:"waiting"` // connection steps that are still in progress
	Missing   []string `json:"missing"` // the unreachable validators, with reasons
}

// Chain is the state that the peer's chain node has reported.
type Chain struct {
	ID              string  `json:"id"`
	Height          *string `json:"height"` // null before the first block
	FinalizedHeight *string `json:"finalized_height"`
	FinalizedTime   *string `json:"finalized_time"`        // chain seconds
	HeadSeen        *string `json:"head_seen_unix_micros"` // when this peer saw the height last change
}

// Peers lists the peers that a peer knows.
type Peers struct {
	Schema string `json:"schema"`
	Peers  []Peer `json:"peers"`
}

// PeersSchema names the format of Peers.
const PeersSchema = "allegro.peers/v1"

// Peer describes a known peer and the connection to it.
type Peer struct {
	PeerID        string   `json:"peer_id"`
	Name          *string  `json:"name"` // from the network file
	State         string   `json:"state"`
	Role          *string  `json:"role"` // as reported in its hello
	Version       *string  `json:"version"`
	Direction     *string  `json:"direction"` // "outbound" or "inbound"
	Transport     *string  `json:"transport"`
	Address       *string  `json:"address"`
	Addresses     []string `json:"addresses"`
	SinceMicros   *string  `json:"since_unix_micros"`
	LatencyMicros *string  `json:"latency_micros"`
	Score         float64  `json:"score"`
	Problem       *string  `json:"problem"`
}

// Topics lists the gossip topics that a peer has joined.
type Topics struct {
	Schema string  `json:"schema"`
	Topics []Topic `json:"topics"`
}

// TopicsSchema names the format of Topics.
const TopicsSchema = "allegro.topics/v1"

// Topic describes a joined gossip topic.
type Topic struct {
	Name      string     `json:"name"`
	Kind      string     `json:"kind"`
	Committee string     `json:"committee"`
	Peers     []PeerName `json:"peers"` // connected subscribers
	Mesh      []PeerName `json:"mesh"`  // the peers to which each message is forwarded immediately
}

// Scores lists the gossipsub scores of a peer's neighbours.
type Scores struct {
	Schema string  `json:"schema"`
	Scores []Score `json:"scores"`
}

// ScoresSchema names the format of Scores.
const ScoresSchema = "allegro.scores/v1"

// Score is one neighbour's gossipsub score, with its components.
type Score struct {
	PeerName
	Score      float64            `json:"score"`      // the sum
	Standing   float64            `json:"standing"`   // the application-specific score, which does not depend on its gossip messages
	Colocation float64            `json:"colocation"` // always 0: sharing an IP address is not penalized
	Behaviour  float64            `json:"behaviour"`  // penalty for broken IWANT promises and for grafts during a backoff
	Invalid    map[string]float64 `json:"invalid"`    // rejected messages by kind of topic, decaying
}

// PeerName is a peer with its name, if it has one.
type PeerName struct {
	PeerID string  `json:"peer_id"`
	Name   *string `json:"name"`
}

// Committee describes the active committee.
type Committee struct {
	Schema    string   `json:"schema"`
	ID        string   `json:"id"`
	Epoch     string   `json:"epoch"`
	Start     string   `json:"start"` // chain seconds
	End       string   `json:"end"`   // chain seconds
	Members   []Member `json:"members"`
	Threshold uint64   `json:"threshold"`
	Total     uint64   `json:"total"`
}

// CommitteeSchema names the format of Committee.
const CommitteeSchema = "allegro.committee/v1"

// Member is one validator of a committee.
type Member struct {
	Index     int      `json:"index"`
	Name      string   `json:"name"`
	Key       string   `json:"key"`
	Weight    uint64   `json:"weight"`
	Sponsor   string   `json:"sponsor"`
	Addresses []string `json:"addresses"`
	// Reached reports whether the running peer can reach the validator, and Problem why it cannot. Both are null if no
	// peer is running.
	Reached *bool   `json:"reached"`
	PeerID  *string `json:"peer_id"`
	Problem *string `json:"problem"`
	Head    *Head   `json:"head"`
}

// Head is the last state that a validator reported for its chain node.
type Head struct {
	Validator       string `json:"validator"`
	Height          string `json:"height"`
	FinalizedHeight string `json:"finalized_height"`
	Time            string `json:"time"` // its current chain time, in seconds
}

// Balance describes an account's funds. Certified payments are conditional until the chain executes them, so no single
// number describes the funds.
type Balance struct {
	Schema       string `json:"schema"`
	Account      string `json:"account"`
	Asset        string `json:"asset"`
	Symbol       string `json:"symbol"`
	Decimals     uint8  `json:"decimals"`
	Confirmed    string `json:"confirmed"`     // the balance at Height, in token units
	CertifiedIn  string `json:"certified_in"`  // pending credits with a QC
	CertifiedOut string `json:"certified_out"` // pending payments of the account
	Spendable    string `json:"spendable"`     // by the next payment
	// SpendableInAll is the most that several consecutive payments can debit. It exceeds Spendable if the account has
	// more incoming payments than one payment can cite.
	SpendableInAll string `json:"spendable_in_all"`
	// Fee and Surcharge are the network's fees in token units, and are paid from Spendable. Both are omitted if
	// payments are free.
	Fee       string `json:"fee,omitempty"`
	Surcharge string `json:"surcharge,omitempty"`
	Height    string `json:"height"` // of the finalized block at which it was read
	// Outside is the account's balance outside the network's vault. It is omitted if there is no vault.
	Outside string `json:"outside,omitempty"`
	// Exiting is set if the owner has asked to exit the vault, so that nothing is spendable.
	Exiting bool `json:"exiting,omitempty"`
}

// BalanceSchema names the format of Balance.
const BalanceSchema = "allegro.balance/v1"

// Payments is a list of payments, the newest first.
type Payments struct {
	Schema     string    `json:"schema"`
	Payments   []Payment `json:"payments"`
	NextCursor *string   `json:"next_cursor"` // for the next page; null on the last page
}

// PaymentsSchema names the format of Payments.
const PaymentsSchema = "allegro.txs/v1"

// Payment holds everything that a peer knows about a payment. Times are on the peer's own clock, and null if unknown: a
// validator does not keep the times of an earlier run.
type Payment struct {
	Schema      string   `json:"schema"`
	TxID        string   `json:"tx_id"`
	From        string   `json:"from"`
	To          string   `json:"to"`
	Asset       string   `json:"asset"`
	Symbol      *string  `json:"symbol"`
	Decimals    *uint8   `json:"decimals"`
	Amount      string   `json:"amount"` // token units
	Fee         string   `json:"fee"`    // token units that the payer pays in addition to the amount
	Seq         string   `json:"seq"`
	Parents     []string `json:"parents"`
	ValidBefore string   `json:"valid_before"`
	// Deadline is the chain time before which a block must execute the payment: the earliest expiry among the pending payments
	// that it depends on and its own, and never after the end of its committee's epoch. Unless DeadlineComplete is set, this
	// peer does not know all of those payments to be certified, and the true deadline may be earlier.
	Deadline         string  `json:"deadline"`
	DeadlineComplete bool    `json:"deadline_complete"`
	Restart          string  `json:"restart"`
	Note             *string `json:"note"` // SHA-256 of the payer's note
	CommitteeID      string  `json:"committee_id"`
	Raw              string  `json:"raw"` // the encoded FastPayTx: the envelope and the payer's signature
	// Home is the only validator that can settle the payment, with lane "subblock". It is null with other lanes.
	Home *string `json:"home"`

	Stage *string `json:"stage"` // null before the first vote
	// Guarantee is "none" at first, "conditional" (in a vault, "secured") from CERTIFIED on, and "final" once
	// FINALIZED. Why explains the remaining risk or the failure.
	Guarantee string `json:"guarantee"`
	Why       string `json:"why"`

	FirstSeenMicros *string `json:"first_seen_unix_micros"`
	CertifiedMicros *string `json:"certified_unix_micros"`
	LatencyMicros   *string `json:"latency_micros"` // from first seen to the QC
	HeightAtQC      *string `json:"height_at_qc"`
	LeadMicros      *string `json:"lead_micros"` // from the QC to the next block; null until that block
	QueuedMicros    *string `json:"queued_unix_micros"`
	IncludedMicros  *string `json:"included_unix_micros"`
	IncludedHeight  *string `json:"included_height"`
	FinalizedMicros *string `json:"finalized_unix_micros"`
	ChainTxHash     *string `json:"chain_tx_hash"`
	// StageEvidence is null until the chain has an outcome for the payment.
	StageEvidence *StageEvidence `json:"stage_evidence"`

	Timeline []Event `json:"timeline"` // in the order in which this peer observed the events

	Votes     []Vote       `json:"votes"`
	Weight    uint64       `json:"weight"` // of the votes
	Threshold uint64       `json:"threshold"`
	Total     uint64       `json:"total"`
	Signers   []string     `json:"signers"` // of the QC
	Waiting   []WaitingFor `json:"waiting"` // validators without a vote; empty once certified
	Heads     []Head       `json:"heads"`   // each validator's view of the chain
}

// PaymentSchema names the format of Payment.
const PaymentSchema = "allegro.tx/v1"

// StageEvidence holds the chain facts behind a payment's stage.
type StageEvidence struct {
	// Cause is one of settled, before_parent, reverted, out_of_gas, outflow, slot_taken,
	// receive_policy, redirected and unused.
	Cause string `json:"cause"`
	// Block is the block that used the payment's slot or, if the slot is unused, the finalized block at which that was
	// read.
	Block         string  `json:"block"`
	BlockHash     string  `json:"block_hash"`
	BlockTime     string  `json:"block_time"`
	ChainTxHash   *string `json:"chain_tx_hash"`   // the transaction that used the slot, or null
	OutflowTxHash *string `json:"outflow_tx_hash"` // for outflow: the transaction that moved the money
	Parent        *string `json:"parent"`          // for before_parent: the cited payment that had not executed
	Claimant      *string `json:"claimant"`        // for receive_policy: the only account that can claim the money
	Receipt       *string `json:"receipt"`         // for receive_policy: the bytes that the claim must present
}

// Event is one entry in a payment's timeline.
type Event struct {
	Event     replica.EventKind `json:"event"`
	Micros    *string           `json:"unix_micros"` // null if this peer did not observe it
	Height    *string           `json:"height"`      // the chain's height at that time; null if unknown
	Validator *string           `json:"validator"`   // set for a vote
}

// Vote is one validator's vote for a payment.
type Vote struct {
	Validator  string  `json:"validator"`
	Index      int     `json:"index"`
	Weight     uint64  `json:"weight"`
	SeenMicros *string `json:"seen_unix_micros"`
}

// WaitingFor is a validator that has not voted, with the reason if it is known.
type WaitingFor struct {
	Validator string  `json:"validator"`
	Code      *string `json:"code"` // of its last refusal
	Problem   *string `json:"problem"`
}

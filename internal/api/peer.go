package api

import (
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Self is who a peer is, and how it is. It has no secrets: whoever makes a committee
// gets it from each validator. Running is null in a home where no process runs.
type Self struct {
	Schema        string           `json:"schema"`
	Name          string           `json:"name"`
	Role          p2p.Role         `json:"role"`
	PeerID        string           `json:"peer_id"`
	Addresses     []string         `json:"addresses"`           // multiaddrs that others can dial, with /p2p/
	ValidatorKey  *netfile.Key     `json:"validator_key"`       // vote key; null unless it is a validator
	VaultKey      *netfile.Key     `json:"vault_key,omitempty"` // what a vault knows a validator by
	Account       *netfile.Address `json:"account"`             // a client's account or a validator's sponsor; null if it has none
	SeatProof     *string          `json:"seat_proof"`          // hex, the vote key's signature for a seat with all this; null unless it is a validator
	Home          string           `json:"home"`
	NetworkDigest *string          `json:"network_digest"` // of network.toml, whole; null in a home without a valid one
	Version       string           `json:"version"`        // of the program
	Running       *Running         `json:"running"`
}

// MemberOf is the place in a committee that a validator describes, with weight 1, in a network of such lanes.
func MemberOf(s *Self, lane netfile.Lane) netfile.Member {
	m := netfile.Member{Name: s.Name, Key: *s.ValidatorKey, Weight: 1, Sponsor: *s.Account, Addresses: p2p.ForPeers(s.Addresses)}
	if lane == netfile.VaultLane && s.VaultKey != nil {
		m.NodeKey = *s.VaultKey
	}
	return m
}

// VaultKeyOf is what a vault knows a validator by, made of its vote key.
func VaultKeyOf(vote ed25519.PrivateKey) (*netfile.Key, error) {
	key, err := fastpay.VaultKey(vote)
	if err != nil {
		return nil, err
	}
	return new(netfile.Key(fastpay.VaultVoter(key))), nil
}

// SelfSchema names the format of Self.
const SelfSchema = "allegro.id/v1"

// Chain is what the peer's own node has shown, and which node that is.
type Chain struct {
	document.Chain
	Node     string  `json:"node"`      // host of the node in use
	Backup   bool    `json:"backup"`    // it is not the own one
	HeadTime *string `json:"head_time"` // chain seconds of the block at height; null before one was seen
}

// Running is the state of a running peer.
type Running struct {
	PID     int                `json:"pid"`
	API     string             `json:"api"` // path of the Unix socket
	Since   string             `json:"since_unix_micros"`
	Metrics *string            `json:"metrics"` // URL; null if not served
	HTTP    *string            `json:"http"`    // URL of an aggregator's page and API; null if not served
	Network string             `json:"network"` // name and digest
	Ready   document.Readiness `json:"ready"`
	Chain   Chain              `json:"chain"`
	// APIURL is where a client serves its HTTP API; left out if it does not.
	APIURL string `json:"api_url,omitempty"`
	// Signing says whether a validator may sign, Paying whether nothing keeps a client's
	// account from paying; null for other roles. WhyNot is why not.
	Signing *bool   `json:"signing"`
	Paying  *bool   `json:"paying"`
	WhyNot  *string `json:"why_not"`
	// Forks are the validators whose node has another final block than this peer's.
	Forks []Fork `json:"forks"`
	// Store says why evidence is not kept on disk; null while it is.
	Store *string `json:"store"`
	// Conditions are what somebody should look at, the worst first. Problems says the same in
	// one sentence each.
	Conditions []document.Condition `json:"conditions"`
	Problems   []string             `json:"problems"`
}

// Fork is a validator's final block that is not this peer's.
type Fork struct {
	Validator string `json:"validator"`
	Height    string `json:"height"`
	Hash      string `json:"hash"`     // as the validator says
	OwnHash   string `json:"own_hash"` // as this peer's node shows
}

// ConnectRequest asks a peer to dial another.
type ConnectRequest struct {
	Address string `json:"address"` // multiaddr with /p2p/
}

// Accounts are those that a client pays from and is paid on, the first one first.
type Accounts struct {
	Schema   string            `json:"schema"`
	Accounts []netfile.Address `json:"accounts"`
}

// AccountsSchema names the format of Accounts.
const AccountsSchema = "allegro.client_accounts/v1"

// UseAccount asks a client to use another account of its home.
type UseAccount struct {
	Account netfile.Address `json:"account"`
}

// ResumeRequest asks a client to pay from an account again.
type ResumeRequest struct {
	Account string `json:"account"` // one of the client's; empty: the first
}

// Resumed says that a wallet pays from its account again.
type Resumed struct {
	Schema  string          `json:"schema"`
	Account netfile.Address `json:"account"`
	TxID    *string         `json:"tx_id"` // the payment of somebody else for which it had stopped; null if there was none
}

// ResumedSchema names the format of Resumed.
const ResumedSchema = "allegro.account_resumed/v1"

// Ping is a measured round trip.
type Ping struct {
	Schema        string `json:"schema"`
	PeerID        string `json:"peer_id"`
	LatencyMicros string `json:"latency_micros"`
}

// PingSchema names the format of Ping.
const PingSchema = "allegro.ping/v1"

// PayRequest asks a client to pay.
type PayRequest struct {
	From    string   `json:"from"`    // one of the client's accounts; empty: the first
	To      string   `json:"to"`      // address
	Asset   string   `json:"asset"`   // address or symbol; empty: the network's first
	Amount  string   `json:"amount"`  // tokens, such as 10.50
	Parents []string `json:"parents"` // tx ids, if Auto is not set
	Auto    bool     `json:"auto"`    // cite what is needed
	Note    string   `json:"note"`
	// Request is the URI of a payment request, which says To, Asset, Amount and Note by
	// itself: they are empty then.
	Request string `json:"request"`
	// Again pays a request that was paid already, or an order that still waits for its quorum.
	Again bool `json:"again"`
	// Payout pays out of the vault that the money is in, to the payee's own account.
	Payout bool `json:"payout,omitempty"`
}

// Paid is the payment that answers a PayRequest.
type Paid struct {
	document.Payment
	// Before says that the request was paid already, by this payment: nothing was signed.
	Before bool `json:"paid_before"`
}

// AskRequest asks a client to make a payment request.
type AskRequest struct {
	Payee   string `json:"payee"`   // one of the client's accounts; empty: the first
	Asset   string `json:"asset"`   // address or symbol; empty: the network's first
	Amount  string `json:"amount"`  // tokens, such as 10.50
	Note    string `json:"note"`    // by which the payment is known
	Seconds string `json:"seconds"` // from now until it expires; "0" for never
}

// PaymentRequest is a payment request that a client keeps.
type PaymentRequest struct {
	Schema   string   `json:"schema"`
	URI      string   `json:"uri"`
	Link     *string  `json:"link"`    // of its page; null without client.page
	Network  string   `json:"network"` // digest of the network file
	Payee    string   `json:"payee"`
	Asset    string   `json:"asset"`
	Symbol   *string  `json:"symbol"`
	Decimals *uint8   `json:"decimals"`
	Amount   string   `json:"amount"`       // token units
	Paid     string   `json:"paid"`         // what accepted payments have paid of it, in token units
	InFull   bool     `json:"paid_in_full"` // at least the amount
	Note     string   `json:"note"`
	NoteHash string   `json:"note_hash"` // which the payment carries
	Expires  *string  `json:"expires"`   // chain seconds; null for never
	Expired  bool     `json:"expired"`
	Removed  bool     `json:"removed"` // no payment is tied to it any more
	Peers    []string `json:"peers"`
	Made     string   `json:"made_unix_micros"`
}

// PaymentRequestSchema names the format of PaymentRequest.
const PaymentRequestSchema = "allegro.request/v1"

// Requests are the payment requests that a client keeps, the newest first.
type Requests struct {
	Schema     string           `json:"schema"`
	Requests   []PaymentRequest `json:"requests"`
	NextCursor *string          `json:"next_cursor"` // of the next page; null: the list ends
}

// RequestsSchema names the format of Requests.
const RequestsSchema = "allegro.requests/v1"

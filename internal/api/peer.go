package api

import (
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// Self describes a peer's identity and state. It contains no secrets, and each validator sends it to the person who
// assembles a committee. Running is null if no process runs in the home directory.
type Self struct {
	Schema        string           `json:"schema"`
	Name          string           `json:"name"`
	Role          p2p.Role         `json:"role"`
	PeerID        string           `json:"peer_id"`
	Addresses     []string         `json:"addresses"`           // multiaddrs that others can dial, with /p2p/
	ValidatorKey  *netfile.Key     `json:"validator_key"`       // vote key; null unless it is a validator
	VaultKey      *netfile.Key     `json:"vault_key,omitempty"` // identifies a validator to the vault
	Account       *netfile.Address `json:"account"`             // a client's account or a validator's sponsor; null if it has none
	SeatProof     *string          `json:"seat_proof"`          // hex signature by the vote key over this validator's committee entry; null for other roles
	Signer        string           `json:"signer,omitempty"`    // the address of the process that holds the vote key
	Home          string           `json:"home"`
	NetworkDigest *string          `json:"network_digest"` // of the whole network.toml; null if the home has no valid one
	Version       string           `json:"version"`        // of the program
	Running       *Running         `json:"running"`
}

// MemberOf returns the committee entry, with weight 1, for the validator that s describes.
func MemberOf(s *Self, lane netfile.Lane) netfile.Member {
	m := netfile.Member{Name: s.Name, Key: *s.ValidatorKey, Weight: 1, Sponsor: *s.Account, Addresses: p2p.ForPeers(s.Addresses)}
	if lane == netfile.VaultLane && s.VaultKey != nil {
		m.NodeKey = *s.VaultKey
	}
	return m
}

// VaultKeyOf derives from a vote key the key that identifies the validator to the vault.
func VaultKeyOf(vote ed25519.PrivateKey) (*netfile.Key, error) {
	key, err := fastpay.VaultKey(vote)
	if err != nil {
		return nil, err
	}
	return new(netfile.Key(fastpay.VaultVoter(key))), nil
}

// SelfSchema names the format of Self.
const SelfSchema = "allegro.id/v1"

// Chain describes the peer's chain node and its latest blocks.
type Chain struct {
	document.Chain
	Node     string  `json:"node"`      // host of the node in use
	Backup   bool    `json:"backup"`    // the node is one of chain.backups
	HeadTime *string `json:"head_time"` // chain time of the latest block; null before the first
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
	// APIURL is the URL of a client's HTTP API; left out if it is not served.
	APIURL string `json:"api_url,omitempty"`
	// Signing reports whether a validator can sign, and Paying whether a client can pay. Both are null for other roles.
	// WhyNot gives the reason for false.
	Signing *bool   `json:"signing"`
	Paying  *bool   `json:"paying"`
	WhyNot  *string `json:"why_not"`
	// Forks lists the validators that report a different finalized block than this peer's chain node.
	Forks []Fork `json:"forks"`
	// Store is the error that stopped writes to disk, or null.
	Store *string `json:"store"`
	// Conditions lists the failing health conditions, worst first. Problems has one sentence for each.
	Conditions []document.Condition `json:"conditions"`
	Problems   []string             `json:"problems"`
}

// Fork is a finalized block on which a validator and this peer disagree.
type Fork struct {
	Validator string `json:"validator"`
	Height    string `json:"height"`
	Hash      string `json:"hash"`     // according to the validator
	OwnHash   string `json:"own_hash"` // according to this peer's chain node
}

// ConnectRequest asks a peer to dial another.
type ConnectRequest struct {
	Address string `json:"address"` // multiaddr with /p2p/
}

// Accounts lists a client's accounts, starting with the first.
type Accounts struct {
	Schema   string            `json:"schema"`
	Accounts []netfile.Address `json:"accounts"`
}

// AccountsSchema names the format of Accounts.
const AccountsSchema = "allegro.client_accounts/v1"

// Account describes an account that was added to a home directory.
type Account struct {
	Schema  string          `json:"schema"`
	Address netfile.Address `json:"address"`
	InUse   bool            `json:"in_use"` // by the peer, after a restart at the latest
}

// AccountSchema names the format of Account.
const AccountSchema = "allegro.account/v1"

// UseAccount asks a client to load further accounts from its home directory.
type UseAccount struct {
	Account netfile.Address   `json:"account"`
	More    []netfile.Address `json:"more,omitempty"` // an older peer ignores these
	// Configured means that Account is now client.account, so the client loads it even without client.all_accounts.
	Configured bool `json:"configured,omitempty"`
}

// ResumeRequest asks a client to pay from an account again.
type ResumeRequest struct {
	Account string `json:"account"` // defaults to the client's first account
}

// Resumed confirms that a wallet pays from an account again.
type Resumed struct {
	Schema  string          `json:"schema"`
	Account netfile.Address `json:"account"`
	TxID    *string         `json:"tx_id"` // the other wallet's payment that had blocked the account, or null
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
	From    string   `json:"from"`    // defaults to the client's first account
	To      string   `json:"to"`      // address
	Asset   string   `json:"asset"`   // address or symbol; defaults to the network's first
	Amount  string   `json:"amount"`  // tokens, such as 10.50
	Parents []string `json:"parents"` // tx ids, if Auto is not set
	Auto    bool     `json:"auto"`    // select the parents as needed
	Note    string   `json:"note"`
	// Request is the URI of a payment request. If it is set, To, Asset and Note must be empty, and Amount defaults to
	// the remainder.
	Request string `json:"request"`
	// Again pays even if the request was already paid, or if an identical payment is pending.
	Again bool `json:"again"`
	// Payout pays out of the vault, to the payee's ordinary account.
	Payout bool `json:"payout,omitempty"`
}

// Paid is the response to a PayRequest or a RefundRequest.
type Paid struct {
	document.Payment
	// Before means that an earlier request made this payment, and nothing was signed now.
	Before bool `json:"paid_before"`
}

// AskRequest asks a client to create a payment request.
type AskRequest struct {
	Payee   string `json:"payee"`   // defaults to the client's first account
	Asset   string `json:"asset"`   // address or symbol; defaults to the network's first
	Amount  string `json:"amount"`  // tokens, such as 10.50
	Note    string `json:"note"`    // identifies the payment
	Seconds string `json:"seconds"` // lifetime; "0" for no expiry
}

// PaymentRequest is a stored payment request.
type PaymentRequest struct {
	Schema   string  `json:"schema"`
	URI      string  `json:"uri"`
	Link     *string `json:"link"`    // checkout page; null unless client.page is set
	Network  string  `json:"network"` // digest of the network file
	Payee    string  `json:"payee"`
	Asset    string  `json:"asset"`
	Symbol   *string `json:"symbol"`
	Decimals *uint8  `json:"decimals"`
	Amount   string  `json:"amount"`       // token units
	Paid     string  `json:"paid"`         // sum of the accepted payments, in token units
	InFull   bool    `json:"paid_in_full"` // nothing is open
	// State, Refunded and Open are those of the request's [Invoice].
	State    string   `json:"state"`
	Refunded string   `json:"refunded"`
	Open     string   `json:"open"`
	Note     string   `json:"note"`
	NoteHash string   `json:"note_hash"` // carried by the payment
	Expires  *string  `json:"expires"`   // chain seconds; null for no expiry
	Expired  bool     `json:"expired"`
	Removed  bool     `json:"removed"`
	Peers    []string `json:"peers"`
	Made     string   `json:"made_unix_micros"`
}

// PaymentRequestSchema names the format of PaymentRequest.
const PaymentRequestSchema = "allegro.request/v1"

// Requests is a page of a client's payment requests, newest first.
type Requests struct {
	Schema     string           `json:"schema"`
	Requests   []PaymentRequest `json:"requests"`
	NextCursor *string          `json:"next_cursor"` // null on the last page
}

// RequestsSchema names the format of Requests.
const RequestsSchema = "allegro.requests/v1"

package p2p

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p"
	"github.com/prometheus/client_golang/prometheus"
)

// Role is a peer's function in the network (section 2). It is sent in the hello and affects limits, but never validity.
type Role string

const (
	// RoleValidator votes for payments and serves submit requests.
	RoleValidator Role = "validator"
	// RoleClient is a wallet: it signs payments, collects votes and assembles QCs.
	RoleClient Role = "client"
	// RoleAggregator stores all verified payments and serves them to readers.
	RoleAggregator Role = "aggregator"
)

func (r Role) check() error {
	switch r {
	case RoleValidator, RoleClient, RoleAggregator:
		return nil
	default:
		return fmt.Errorf("role %q is unknown: use %s, %s or %s", string(r), RoleValidator, RoleClient, RoleAggregator)
	}
}

// label returns the metric label of a role. Unknown roles share one label, because a peer can claim any string.
func (r Role) label() string {
	if r.check() != nil {
		return "other"
	}
	return string(r)
}

// Member holds a validator's name and addresses from the network file. They are not part of the committee's id.
type Member struct {
	Key   ed25519.PublicKey // vote key; the same in all of the validator's committees
	Name  string            // display name
	Addrs []string          // multiaddrs with /p2p/ (see [ParsePeer]); may be empty
}

// Config configures a [Node]. Start from [DefaultConfig], because zero Limits are invalid.
type Config struct {
	Identity Identity // transport key
	Role     Role
	Version  string // program version, sent in hello and identify: 1 to 64 bytes of printable ASCII

	Rules *fastpay.Rules // verifies incoming messages, and lists all committees
	// Held optionally looks up the payments that the role has stored. The node then skips verifying them again, and can
	// relay other validators' votes for them to subscribed wallets. It is called often and concurrently, and must not
	// block.
	Held          fastpay.Memory
	NetworkDigest common.Hash // digest of the network file; a peer with a different one is disconnected
	// NetworkParts are the digests of the network file's parts, by name. If two peers have parts in common, they
	// compare those instead of NetworkDigest. See [netfile.File.Parts].
	NetworkParts map[string]common.Hash
	Committee    common.Hash // joined at start; its size determines the gossip mesh parameters
	Members      []Member    // validators to stay connected to while one of their committees is joined
	// OnMove optionally receives the addresses, without /p2p/, of a validator that has announced none of those in Members.
	// Moved holds the last ones from earlier runs, which are dialed too.
	OnMove func(id PeerID, addrs []string) error
	Moved  map[PeerID][]string

	// ValidatorKey is this peer's vote key, and SignHello signs with it. Only validators set them. SignHello receives
	// the inputs of [fastpay.HelloDigest]. It is called concurrently and may call another process.
	ValidatorKey ed25519.PublicKey
	SignHello    func(ctx context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) ([]byte, error)

	Listen   []string // see [ParseListen]; if empty, this peer only dials
	Announce []string // addresses to advertise in place of Listen, without /p2p/
	// Browser lets browsers connect. The peer then also accepts and advertises WebSocket on its TCP ports and WebRTC on
	// its QUIC ports. A browser is a client without listen addresses.
	Browser bool
	// Certificate and CertificateKey are the optional paths of a PEM certificate chain and its key. Pages served over
	// HTTPS need them, because they can dial WebSocket only over TLS. The files are reloaded when they change. They
	// require Browser.
	Certificate, CertificateKey string
	Peers                       []string // additional peers to stay connected to; see [ParsePeer]
	// Public has no effect: the limits for untrusted peers always apply.
	Public bool

	Sink      Sink
	Responder Responder
	// Successions serves requests for later committees. If nil, the node does not offer that stream.
	Successions SuccessionResponder
	// Cosigner serves validators' requests to sign settlement batches. If nil, the node does not offer that stream.
	Cosigner Cosigner
	// NoteKeeper serves wallets that store or fetch payment notes. If nil, the node does not offer that stream.
	NoteKeeper NoteKeeper

	// Registerer receives the metrics of this node and of libp2p, and may be nil. Nodes in one process need separate or
	// wrapped registries.
	Registerer prometheus.Registerer
	Limits     Limits
	// Jitter returns an unpredictable number in [0,1). It spreads redials and decides whether this node forwards a
	// validator's votes. It is called concurrently.
	Jitter func() float64
	// Transport replaces the TCP and QUIC transports. Package p2ptest sets it to simulate a network.
	Transport []libp2p.Option
}

// DefaultConfig returns a Config with the default limits of a role. The caller sets Identity, Version, Rules,
// NetworkDigest, Committee, Sink and Responder.
func DefaultConfig(role Role) Config {
	return Config{Role: role, Limits: DefaultLimits(role), Jitter: rand.Float64}
}

// Validate returns an error for the first invalid setting.
func (c *Config) Validate() error {
	if c.Identity.key == nil {
		return errors.New("p2p: Identity is required: load keys/p2p.key or generate one")
	}
	if err := c.Role.check(); err != nil {
		return fmt.Errorf("p2p: %w", err)
	}
	if err := checkWord("version", c.Version, maxVersion); err != nil {
		return fmt.Errorf("p2p: %w", err)
	}
	if len(c.NetworkParts) >= maxParts {
		return fmt.Errorf("p2p: the network file has %d parts, must have at most %d: remove committees that have ended", len(c.NetworkParts), maxParts-1)
	}
	for name := range c.NetworkParts {
		if err := checkWord("name of a network part", name, maxPartName); err != nil {
			return fmt.Errorf("p2p: %w", err)
		}
		if name == wholeFile {
			return fmt.Errorf("p2p: network part name %q is reserved for NetworkDigest", name)
		}
	}
	if c.Rules == nil {
		return errors.New("p2p: Rules is required: load the network file")
	}
	if _, ok := c.Rules.Committee(c.Committee); !ok {
		return fmt.Errorf("p2p: committee %s is not in the network file", c.Committee)
	}
	if c.Sink == nil || c.Responder == nil {
		return errors.New("p2p: Sink and Responder are required")
	}
	if c.Jitter == nil {
		return errors.New("p2p: Jitter is required: start from DefaultConfig")
	}
	if err := c.validateKey(); err != nil {
		return err
	}
	if err := c.validateAddrs(); err != nil {
		return err
	}
	return c.Limits.validate()
}

func (c *Config) validateKey() error {
	isValidator := c.Role == RoleValidator
	switch {
	case isValidator != (c.SignHello != nil), isValidator != (len(c.ValidatorKey) != 0):
		return fmt.Errorf("p2p: ValidatorKey and SignHello are required for validators and must be unset for other roles: role is %s", c.Role)
	case isValidator && len(c.ValidatorKey) != ed25519.PublicKeySize:
		return fmt.Errorf("p2p: validator key has %d bytes, must have %d", len(c.ValidatorKey), ed25519.PublicKeySize)
	}
	return nil
}

func (c *Config) validateAddrs() error {
	for _, s := range c.Listen {
		if _, err := ParseListen(s); err != nil {
			return fmt.Errorf("p2p: listen %w", err)
		}
	}
	if c.Browser && c.Transport != nil {
		return errors.New("p2p: browsers cannot reach a simulated network: Browser and Transport are mutually exclusive")
	}
	if (c.Certificate != "") != (c.CertificateKey != "") || c.Certificate != "" && !c.Browser {
		return errors.New("p2p: a TLS certificate requires its key and browser support: set both files, and set p2p.browser to true")
	}
	for _, s := range c.Announce {
		if _, err := ParseAnnounce(s); err != nil {
			return fmt.Errorf("p2p: announce %w", err)
		}
	}
	for _, s := range c.Peers {
		if _, err := ParsePeer(s); err != nil {
			return fmt.Errorf("p2p: peer %w", err)
		}
	}
	for _, m := range c.Members {
		if len(m.Key) != ed25519.PublicKeySize {
			return fmt.Errorf("p2p: member %q: key has %d bytes, must have %d", m.Name, len(m.Key), ed25519.PublicKeySize)
		}
		for _, s := range m.Addrs {
			if _, err := ParsePeer(s); err != nil {
				return fmt.Errorf("p2p: member %q: %w", m.Name, err)
			}
		}
	}
	return nil
}

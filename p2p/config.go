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

// Member is what the network file says about a validator beside the committee:
// names and addresses are outside the committee's id.
type Member struct {
	Key   ed25519.PublicKey // vote key; the same in every committee the validator is in
	Name  string            // for people
	Addrs []string          // where to dial it, with /p2p/ (see [ParsePeer]); may be empty
}

// Config says how a [Node] takes part in a network. Start from [DefaultConfig]:
// the zero Limits do not validate.
type Config struct {
	Identity Identity // transport key
	Role     Role
	Version  string // of the program, told in hello and identify: printable ASCII, 1 to 64 bytes

	Rules *fastpay.Rules // verifies what comes in; knows all committees
	// Held is what the role holds, if it says so: what comes again is not verified again, and
	// followers are told of other members' votes for it. It is asked all the time, from many
	// goroutines, and must not block.
	Held          fastpay.Memory
	NetworkDigest common.Hash // of the network file: a peer with another one is disconnected
	// NetworkParts are the digests of the network file's parts, by name. If a peer has some
	// too, those decide that both have, and not NetworkDigest: see [netfile.File.Parts].
	NetworkParts map[string]common.Hash
	Committee    common.Hash // joined from the start; its size decides the gossip mesh
	Members      []Member    // validators to keep connected while a committee of theirs is joined

	// ValidatorKey is this peer's vote key and SignHello signs with it; both are
	// set on validators only. SignHello is called concurrently with what
	// [fastpay.HelloDigest] hashes, and may ask another process.
	ValidatorKey ed25519.PublicKey
	SignHello    func(ctx context.Context, committee common.Hash, requester, responder []byte, nonce [32]byte) ([]byte, error)

	Listen   []string // see [ParseListen]; empty: this peer only dials
	Announce []string // addresses to tell others instead of the ones listened on, without /p2p/
	// Browser lets browsers connect: this peer also listens, and says so, for
	// WebSocket on the ports of its TCP addresses and for WebRTC on those of its QUIC
	// addresses. A browser is a client without addresses of its own.
	Browser bool
	// Certificate and CertificateKey are PEM files for pages that came over https, which can dial
	// WebSocket only over TLS: a certificate, with those that it is signed by, and its key. They are
	// read again when they change. Empty: there is none. Browser must be set.
	Certificate, CertificateKey string
	Peers                       []string // further peers to keep connected, see [ParsePeer]
	// Public says that strangers can reach this peer: when overloaded, it then drops messages
	// of addresses that send mostly useless ones.
	Public bool

	Sink      Sink
	Responder Responder
	// Successions answers who asks which committees have followed; nil: nobody is answered.
	Successions SuccessionResponder
	// Cosigner answers members who want a list signed; nil: nobody is answered.
	Cosigner Cosigner
	// NoteKeeper answers wallets that leave or fetch notes; nil: nobody is answered.
	NoteKeeper NoteKeeper

	// Registerer gets this node's metrics and libp2p's; nil keeps none. Nodes of
	// one process need different registries or wrapped ones.
	Registerer prometheus.Registerer
	Limits     Limits
	// Jitter returns a random number in [0,1) that others cannot foresee. It spreads redials,
	// and decides who forwards a member's votes. It is called concurrently.
	Jitter func() float64
	// Transport replaces TCP and QUIC over sockets: package p2ptest sets it to
	// simulate a network.
	Transport []libp2p.Option
}

// DefaultConfig returns a Config with the limits of a role. The caller sets
// Identity, Version, Rules, NetworkDigest, Committee, Sink and Responder.
func DefaultConfig(role Role) Config {
	return Config{Role: role, Limits: DefaultLimits(role), Jitter: rand.Float64}
}

// Validate reports the first thing in c that a node cannot run with.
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

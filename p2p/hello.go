package p2p

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/common"
)

// Limits of a hello (docs/formats.md).
const (
	maxVersion    = 64  // bytes in a program version
	maxHelloAddrs = 16  // a few interfaces with two transports each, and the same for browsers
	maxAddrBytes  = 256 // bytes in one address; fits the longest DNS name
	maxRole       = 32  // bytes in a role; later versions may add roles
	maxPartName   = 64  // bytes in the name of a network file part
	maxParts      = 1024
)

// helloRequest identifies the requester and asks the responder to identify itself. Its RLP form is [version, role,
// [part …], committee_id32, [address …], nonce32, [feature …]].
type helloRequest struct {
	Version     string
	Role        Role
	Parts       []networkPart
	CommitteeID common.Hash
	Addrs       [][]byte        // binary multiaddrs the requester listens on, without /p2p/
	Nonce       [32]byte        // random, so that a response cannot be replayed
	Features    []string        // see featureRun
	Further     extensionFields `rlp:"tail"`
}

// helloResponse has the RLP form [version, role, [part …], committee_id32, [address …], signer_plus_one, signature,
// [feature …]]. SignerPlusOne refers to CommitteeID, which is the requester's committee if the responder is a member,
// and otherwise one that the responder takes part in.
type helloResponse struct {
	Version       string
	Role          Role
	Parts         []networkPart
	CommitteeID   common.Hash
	Addrs         [][]byte
	SignerPlusOne uint64 // signer index plus one, or 0 if the responder is not a validator
	Signature     []byte // empty, or 64 bytes over fastpay.HelloDigest
	Features      []string
	Further       extensionFields `rlp:"tail"`
}

// networkPart is the digest of one part of a network file.
type networkPart struct {
	Name    string
	Digest  common.Hash
	Further extensionFields `rlp:"tail"`
}

// wholeFile is the name of [Config.NetworkDigest] among the parts.
const wholeFile = "file"

// networkParts returns the digests that a node sends in hellos.
func networkParts(cfg *Config) []networkPart {
	parts := []networkPart{{Name: wholeFile, Digest: cfg.NetworkDigest}}
	for _, name := range slices.Sorted(maps.Keys(cfg.NetworkParts)) {
		parts = append(parts, networkPart{Name: name, Digest: cfg.NetworkParts[name]})
	}
	return parts
}

// compareNetworks returns an error if a part that both network files have differs. It compares the whole files only if
// they have no part in common, because one file may have additional parts.
func compareNetworks(own, theirs []networkPart) error {
	digests := make(map[string]common.Hash, len(own))
	for _, p := range own {
		digests[p.Name] = p.Digest
	}
	var differ []string
	shared, same := false, false
	for _, p := range theirs {
		digest, both := digests[p.Name]
		switch {
		case p.Name == wholeFile:
			same = both && digest == p.Digest
		case both:
			shared = true
			if digest != p.Digest {
				differ = append(differ, printable(p.Name))
			}
		}
	}
	switch {
	case same || shared && len(differ) == 0:
		return nil
	case shared:
		return fmt.Errorf("%w: it differs in %s: compare the two network.toml files", errWrongNetwork, strings.Join(differ, ", "))
	default:
		return fmt.Errorf("%w: its digest is %s, ours %s: compare the two network.toml files", errWrongNetwork, fileDigest(theirs), fileDigest(own))
	}
}

// fileDigest returns the abbreviated digest of a whole network file, for error messages.
func fileDigest(parts []networkPart) string {
	for _, p := range parts {
		if p.Name == wholeFile {
			return fmt.Sprintf("%x…", p.Digest[:4])
		}
	}
	return "missing"
}

func (m *helloRequest) encode() []byte { return wire.Encode(m) }

func decodeHelloRequest(data []byte) (*helloRequest, error) {
	var m helloRequest
	if err := wire.Decode("hello request", data, &m); err != nil {
		return nil, err
	}
	return &m, checkHello(m.Version, m.Role, m.Parts, m.Addrs)
}

func (m *helloResponse) encode() []byte { return wire.Encode(m) }

func decodeHelloResponse(data []byte) (*helloResponse, error) {
	var m helloResponse
	if err := wire.Decode("hello response", data, &m); err != nil {
		return nil, err
	}
	if err := checkHello(m.Version, m.Role, m.Parts, m.Addrs); err != nil {
		return nil, err
	}
	if member := m.SignerPlusOne != 0; member != (len(m.Signature) == ed25519.SignatureSize) || !member && len(m.Signature) != 0 {
		return nil, fmt.Errorf("%w: hello response has a signature of %d bytes and signer index plus one %d", wire.ErrMalformed, len(m.Signature), m.SignerPlusOne)
	}
	return &m, nil
}

// checkHello validates the fields that requests and responses share.
func checkHello(version string, role Role, parts []networkPart, addrs [][]byte) error {
	if err := checkWord("version", version, maxVersion); err != nil {
		return fmt.Errorf("%w: hello: %w", wire.ErrMalformed, err)
	}
	if err := checkWord("role", string(role), maxRole); err != nil {
		return fmt.Errorf("%w: hello: %w", wire.ErrMalformed, err)
	}
	for _, p := range parts {
		if err := checkWord("name of a part", p.Name, maxPartName); err != nil {
			return fmt.Errorf("%w: hello: %w", wire.ErrMalformed, err)
		}
	}
	if len(addrs) > maxHelloAddrs {
		return fmt.Errorf("%w: hello has %d addresses, must have at most %d", wire.ErrMalformed, len(addrs), maxHelloAddrs)
	}
	for _, a := range addrs {
		if len(a) > maxAddrBytes {
			return fmt.Errorf("%w: hello has an address of %d bytes, must be at most %d", wire.ErrMalformed, len(a), maxAddrBytes)
		}
	}
	return nil
}

// memberKey verifies the responder's claim to be a validator and returns its vote key. The key is nil if it makes no
// claim, or names a committee that this node does not know. An error means that the claim is forged.
func (m *helloResponse) memberKey(rules *fastpay.Rules, requester, responder PeerID, nonce [32]byte) (ed25519.PublicKey, error) {
	if m.SignerPlusOne == 0 {
		return nil, nil
	}
	c, ok := rules.Committee(m.CommitteeID)
	if !ok {
		return nil, nil
	}
	if m.SignerPlusOne > uint64(c.Len()) {
		return nil, fmt.Errorf("claims to be validator %d of a committee of %d", m.SignerPlusOne-1, c.Len())
	}
	key := c.Key(int(m.SignerPlusOne - 1))
	digest := fastpay.HelloDigest(m.CommitteeID, []byte(requester), []byte(responder), nonce)
	if !ed25519.Verify(key, digest[:], m.Signature) {
		return nil, fmt.Errorf("claims to be validator %d of the committee without that validator's signature", m.SignerPlusOne-1)
	}
	return key, nil
}

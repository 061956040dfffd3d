package p2p

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/internal/private"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// PeerID identifies a peer by the hash or inlined form of its transport key. It is comparable and prints as 12D3KooW….
type PeerID = peer.ID

// ParsePeerID parses the printed form of a peer id.
func ParsePeerID(s string) (PeerID, error) {
	id, err := peer.Decode(s)
	if err != nil {
		return "", fmt.Errorf("%q is not a peer id: expected one like 12D3KooW…, as printed by `allegro id`", s)
	}
	return id, nil
}

// Identity is a peer's Ed25519 transport key. It is separate from vote keys and account keys, so a peer can replace it
// and keep those. It is immutable and safe for concurrent use. The zero Identity is not usable.
type Identity struct {
	key crypto.PrivKey
	id  PeerID
}

// ErrKeyExists means that a key file already exists and was left unchanged.
var ErrKeyExists = errors.New("key file exists")

// maxKeyFile is the largest key file that is read. A marshalled Ed25519 key has 68 bytes.
const maxKeyFile = 4 << 10

// NewIdentity returns a random identity.
func NewIdentity() (Identity, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return Identity{}, fmt.Errorf("generating transport key: %w", err)
	}
	return newIdentity(key)
}

// IdentityFromSeed derives an identity from a string. Use it only in tests and demos: anyone who knows the string has
// the key.
func IdentityFromSeed(seed string) Identity {
	digest := sha256.Sum256([]byte("allegro/p2p/identity/" + seed))
	key, _, err := crypto.GenerateEd25519Key(bytes.NewReader(digest[:]))
	if err != nil {
		panic("p2p: cannot derive an ed25519 key from 32 bytes: " + err.Error())
	}
	i, err := newIdentity(key)
	if err != nil {
		panic("p2p: cannot derive a peer id from an ed25519 key: " + err.Error())
	}
	return i
}

// IdentityOf returns the identity with an Ed25519 key.
func IdentityOf(key ed25519.PrivateKey) (Identity, error) {
	converted, err := crypto.UnmarshalEd25519PrivateKey(key)
	if err != nil {
		return Identity{}, fmt.Errorf("transport key: %w", err)
	}
	return newIdentity(converted)
}

// PublicKeyOf returns the Ed25519 key that a peer id contains.
func PublicKeyOf(id PeerID) (ed25519.PublicKey, error) {
	key, err := id.ExtractPublicKey()
	if err != nil || key.Type() != crypto.Ed25519 {
		return nil, fmt.Errorf("peer id %s does not contain an Ed25519 key", id)
	}
	return key.Raw()
}

// MutualTLS returns a function that configures either side of one TLS connection on which this identity and a remote
// peer authenticate each other, with libp2p's certificates.
func (i Identity) MutualTLS(remote PeerID) (func() *tls.Config, error) {
	if err := remote.Validate(); err != nil {
		return nil, err // libp2p would accept any peer
	}
	certified, err := libp2ptls.NewIdentity(i.key)
	if err != nil {
		return nil, fmt.Errorf("creating a TLS certificate: %w", err)
	}
	return func() *tls.Config {
		cfg, _ := certified.ConfigForPeer(remote)
		cfg.NextProtos = nil // the connection does not carry libp2p's protocols
		return cfg
	}, nil
}

func newIdentity(key crypto.PrivKey) (Identity, error) {
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return Identity{}, fmt.Errorf("deriving peer id of transport key: %w", err)
	}
	return Identity{key, id}, nil
}

// PeerID returns the peer id of the key.
func (i Identity) PeerID() PeerID { return i.id }

// LoadIdentity reads a key file written by [Identity.Save]. It refuses a file that the group or others can read. The
// error wraps [fs.ErrNotExist] if the file does not exist.
func LoadIdentity(path string) (Identity, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Identity{}, fmt.Errorf("transport key: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxKeyFile {
		return Identity{}, fmt.Errorf("transport key %s: not a key file: move it away and create a new one", path)
	}
	if err := private.Check(path, info.Mode()); err != nil {
		return Identity{}, fmt.Errorf("transport key %w", err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return Identity{}, fmt.Errorf("transport key: %w", err)
	}
	key, err := crypto.UnmarshalPrivateKey(data)
	if err != nil {
		return Identity{}, fmt.Errorf("transport key %s: not a libp2p private key (%w): restore it or create a new one", path, err)
	}
	if key.Type() != crypto.Ed25519 {
		return Identity{}, fmt.Errorf("transport key %s is of type %s: only Ed25519 keys are supported", path, key.Type())
	}
	return newIdentity(key)
}

// Save atomically creates a key file with mode 0600, in libp2p's protobuf format. The directory must exist. Save never
// overwrites a key: if path exists, the error wraps [ErrKeyExists].
func (i Identity) Save(path string) error {
	data, err := crypto.MarshalPrivateKey(i.key)
	if err != nil {
		return fmt.Errorf("encoding transport key: %w", err)
	}
	f, err := private.CreateTemp(filepath.Dir(path), ".key-")
	if err != nil {
		return fmt.Errorf("writing transport key: %w", err)
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return fmt.Errorf("writing transport key: %w", err)
	}
	// Unlike a rename, a link fails if another process has created the key in the meantime.
	if err := os.Link(f.Name(), path); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("transport key %s: %w: move it away first", path, ErrKeyExists)
		}
		return fmt.Errorf("writing transport key: %w", err)
	}
	return nil
}

package home

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

// File names in keys/.
const (
	identityName = "p2p.key"
	voteKeyName  = "validator.key"
	nextVoteName = "validator.next.key"
)

// ErrKeyExists means that a key already exists. Keys are never overwritten.
var ErrKeyExists = errors.New("already exists: move it away first, there is no other copy")

// ErrNoKey means that a home lacks a key.
var ErrNoKey = errors.New("is missing")

// IdentityPath returns the path of the transport key.
func (h *Home) IdentityPath() string { return filepath.Join(h.dir, keysName, identityName) }

// Identity reads the transport key.
func (h *Home) Identity() (p2p.Identity, error) {
	id, err := p2p.LoadIdentity(h.IdentityPath())
	if errors.Is(err, fs.ErrNotExist) {
		return id, fmt.Errorf("transport key %s %w: create one with allegro key new --kind p2p, which changes the peer id", h.IdentityPath(), ErrNoKey)
	}
	return id, err
}

// NewIdentity generates a transport key. The error wraps [ErrKeyExists] if the home has one.
func (h *Home) NewIdentity() (p2p.Identity, error) {
	id, err := p2p.NewIdentity()
	if err != nil {
		return id, err
	}
	return id, h.saveIdentity(id)
}

// ImportIdentity copies a transport key from a file. The error wraps [ErrKeyExists] if the home has one.
func (h *Home) ImportIdentity(path string) (p2p.Identity, error) {
	id, err := p2p.LoadIdentity(path)
	if err != nil {
		return id, err
	}
	return id, h.saveIdentity(id)
}

func (h *Home) saveIdentity(id p2p.Identity) error {
	err := id.Save(h.IdentityPath())
	if errors.Is(err, p2p.ErrKeyExists) {
		return fmt.Errorf("transport key %s %w", h.IdentityPath(), ErrKeyExists)
	}
	if err != nil {
		return err
	}
	return h.Own(h.IdentityPath())
}

// VoteKeyPath returns the path of the vote key.
func (h *Home) VoteKeyPath() string { return filepath.Join(h.dir, keysName, voteKeyName) }

// pemType is the type of a PEM block with a PKCS #8 key.
const pemType = "PRIVATE KEY"

// VoteKey is a validator's Ed25519 vote key. Its file holds a PKCS #8 key in PEM, as OpenSSL writes it, or the address of
// the signer that has the key.
type VoteKey struct {
	Public  netfile.Key
	Private ed25519.PrivateKey // nil if a signer has it
	Signer  string             // multiaddr
}

// VoteKey reads the validator's vote key.
func (h *Home) VoteKey() (*VoteKey, error) {
	if ticket, err := h.exportedTo(); ticket != "" || err != nil {
		return nil, cmp.Or(err, fmt.Errorf("the validator in %s %w", h.dir, ErrExported))
	}
	data, err := ReadPrivate(h.VoteKeyPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("vote key %s %w: put it back if it was moved, but do not use a copy, which could vote twice; or create one with allegro key new --kind validator and have it added to the next committee", h.VoteKeyPath(), ErrNoKey)
	}
	if err != nil {
		return nil, fmt.Errorf("vote key: %w", err)
	}
	key, err := parseVoteKey(data)
	if err != nil {
		return nil, fmt.Errorf("vote key %s: %w", h.VoteKeyPath(), err)
	}
	return key, nil
}

func parseVoteKey(data []byte) (*VoteKey, error) {
	data, err := strict.Text(data)
	if err != nil {
		return nil, err
	}
	if address := strings.TrimSpace(string(data)); strings.HasPrefix(address, "/") && !strings.ContainsAny(address, "\r\n") {
		return SignerKey(address)
	}
	block, rest := pem.Decode(data)
	if block == nil || block.Type != pemType || len(bytes.TrimSpace(rest)) > 0 {
		return nil, fmt.Errorf("is not a key: expected one PEM block %q with an Ed25519 key", pemType)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("is not a PKCS #8 key: %w", err)
	}
	key, ok := parsed.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("is a key of type %T: a vote key must be Ed25519", parsed)
	}
	return &VoteKey{Public: netfile.Key(key.Public().(ed25519.PublicKey)), Private: key}, nil
}

// NewVoteKey generates a vote key. The error wraps [ErrKeyExists] if the home has one. Otherwise any next vote key is
// removed: it was meant to replace the lost key, and may have cast votes that were lost with the same disk.
func (h *Home) NewVoteKey() error {
	if _, err := os.Stat(h.VoteKeyPath()); errors.Is(err, fs.ErrNotExist) {
		if err := os.Remove(filepath.Join(h.dir, keysName, nextVoteName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("removing the next vote key: %w", err)
		}
	}
	data, err := newVoteKey()
	if err != nil {
		return err
	}
	return h.writeVoteKey(data)
}

// newVoteKey returns a new vote key in PEM format.
func newVoteKey() ([]byte, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generating vote key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encoding vote key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: der}), nil
}

// NextVoteKey returns the key that will replace the current vote key, and generates it if necessary.
func (h *Home) NextVoteKey() (*VoteKey, error) {
	path := filepath.Join(h.dir, keysName, nextVoteName)
	data, err := ReadPrivate(path)
	if errors.Is(err, fs.ErrNotExist) {
		if data, err = newVoteKey(); err == nil {
			err = errors.Join(WriteNew(path, data), h.Own(path))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("next vote key: %w", err)
	}
	key, err := parseVoteKey(data)
	if err != nil {
		return nil, fmt.Errorf("next vote key %s: %w", path, err)
	}
	return key, nil
}

// ReplaceVoteKey switches to the next vote key if committee c contains that key but not the current one. It overwrites
// the current key, so that the key cannot be misused later.
func (h *Home) ReplaceVoteKey(c *fastpay.Committee) (replaced bool, err error) {
	path := filepath.Join(h.dir, keysName, nextVoteName)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	next, err := h.NextVoteKey()
	if err != nil {
		return false, err
	}
	current, err := h.VoteKey()
	if err != nil {
		return false, err
	}
	if _, seat := c.Index(current.Public[:]); seat {
		return false, nil
	}
	if _, seat := c.Index(next.Public[:]); !seat {
		return false, nil
	}
	return true, os.Rename(path, h.VoteKeyPath())
}

// ImportVoteKey copies a vote key from a file. The error wraps [ErrKeyExists] if the home has one.
func (h *Home) ImportVoteKey(path string) error {
	data, err := ReadPrivate(path)
	if err != nil {
		return fmt.Errorf("vote key: %w", err)
	}
	if _, err := parseVoteKey(data); err != nil {
		return fmt.Errorf("vote key %s: %w", path, err)
	}
	return h.writeVoteKey(data)
}

func (h *Home) writeVoteKey(data []byte) error {
	if err := writeNew(h.VoteKeyPath(), data, h.dir); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("vote key %s %w", h.VoteKeyPath(), ErrKeyExists)
	} else if err != nil {
		return fmt.Errorf("writing vote key: %w", err)
	}
	return nil
}

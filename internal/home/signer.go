package home

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// SignerKey returns the vote key of the signer at an address, whose peer id contains the public key.
func SignerKey(address string) (*VoteKey, error) {
	signer, err := p2p.ParsePeer(address)
	if err != nil {
		return nil, err
	}
	public, err := p2p.PublicKeyOf(signer.ID)
	if err != nil {
		return nil, err
	}
	return &VoteKey{Public: netfile.Key(public), Signer: signer.String()}, nil
}

// UseSigner replaces the vote key's file by the address of a signer. It does not replace another key that has a seat. The
// caller holds the home's lock.
func (h *Home) UseSigner(key *VoteKey) error {
	current, err := h.VoteKey()
	if err != nil && !errors.Is(err, ErrNoKey) {
		return err
	}
	network, err := h.Network()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	seated := func(c netfile.Committee) bool {
		return slices.ContainsFunc(c.Members, func(m netfile.Member) bool { return m.Key == current.Public })
	}
	if current != nil && network != nil && current.Public != key.Public && slices.ContainsFunc(network.AllCommittees(), seated) {
		return fmt.Errorf("the signer has key %s, but this validator's seat has %s: change the key with allegro key rotate --signer", key.Public, current.Public)
	}
	return write(h.VoteKeyPath(), []byte(key.Signer+"\n"), 0o600, h.dir)
}

// UseNextSigner makes a signer's key the result of [Home.NextVoteKey], unless another key is: that one may have been chosen.
func (h *Home) UseNextSigner(key *VoteKey) error {
	path := filepath.Join(h.dir, keysName, nextVoteName)
	if _, err := os.Stat(path); err == nil {
		if next, err := h.NextVoteKey(); err != nil || next.Public != key.Public {
			return errors.Join(err, fmt.Errorf("next vote key %s %w", path, ErrKeyExists))
		}
	}
	return write(path, []byte(key.Signer+"\n"), 0o600, h.dir)
}

// Signer is the open directory of a signer, with a vote key and the record of its votes.
type Signer struct {
	Key   ed25519.PrivateKey
	Store *replica.Store
	lock  *Lock
}

// CreateSigner creates a signer's directory with the key in keyFile, or with a new one if that is empty. prepare begins
// the record. The key is written last, so that an interrupted call leaves no usable signer.
func CreateSigner(dir, keyFile string, prepare func(ed25519.PrivateKey, *replica.Store) error) (*VoteKey, error) {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	data, err := newVoteKey()
	if keyFile != "" {
		data, err = ReadPrivate(keyFile)
	}
	if err != nil {
		return nil, err
	}
	key, err := parsePrivateKey(keyFile, data)
	if err != nil {
		return nil, err
	}
	if err := MakeFolder(dir); err != nil {
		return nil, err
	}
	store, err := replica.OpenStore(filepath.Join(dir, dataName), vfs.Default)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(prepare(key.Private, store), store.Close()); err != nil {
		return nil, err
	}
	return key, WriteNew(filepath.Join(dir, voteKeyName), data)
}

func parsePrivateKey(path string, data []byte) (*VoteKey, error) {
	key, err := parseVoteKey(data)
	if err == nil && key.Private == nil {
		err = errors.New("holds the address of a signer, not a key")
	}
	if err != nil {
		return nil, fmt.Errorf("vote key %s: %w", path, err)
	}
	return key, nil
}

// OpenSigner locks and opens a signer's directory until [Signer.Close].
func OpenSigner(dir, command string) (*Signer, error) {
	path := filepath.Join(dir, voteKeyName)
	data, err := ReadPrivate(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is not a signer's directory: create one with allegro signer init", dir)
	}
	if err != nil {
		return nil, err
	}
	key, err := parsePrivateKey(path, data)
	if err != nil {
		return nil, err
	}
	s := &Signer{Key: key.Private}
	if s.lock, err = LockFolder(dir, command); err != nil {
		return nil, err
	}
	if s.Store, err = replica.OpenStore(filepath.Join(dir, dataName), vfs.Default); err != nil {
		return nil, errors.Join(err, s.lock.Free())
	}
	return s, nil
}

// Close closes the record and unlocks the directory.
func (s *Signer) Close() error { return errors.Join(s.Store.Close(), s.lock.Free()) }

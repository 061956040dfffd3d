package home

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p"
)

// privatePEM returns a key as OpenSSL writes it.
func privatePEM(t *testing.T, key any) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: der})
}

// writePrivate writes a file and resets its mode to 0600.
func writePrivate(t *testing.T, path string, data []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, data, 0o600))
	require.NoError(t, os.Chmod(path, 0o600))
}

func TestVoteKeyFile(t *testing.T) {
	h := newHome(t, p2p.RoleValidator)
	path := h.VoteKeyPath()
	_, good, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	foreign, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	file := privatePEM(t, good)
	for _, c := range []struct {
		name string
		data []byte
		want string
	}{
		{"whole", file, ""},
		{"blank lines at the end", append(append([]byte(nil), file...), "\n \n"...), ""},
		{"empty", nil, "is not a key: expected one PEM block"},
		{"cut", file[:len(file)/2], "is not a key"},
		{"two keys", append(append([]byte(nil), file...), file...), "is not a key"},
		{"certificate", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("x")}), "is not a key"},
		{"damaged", pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: []byte("x")}), "is not a PKCS #8 key"},
		{"another kind", privatePEM(t, foreign), "is a key of type *ecdsa.PrivateKey: a vote key must be Ed25519"},
	} {
		writePrivate(t, path, c.data)
		key, err := h.VoteKey()
		if c.want == "" {
			if err != nil || !key.Private.Equal(good) {
				t.Errorf("%s: %v", c.name, err)
			}
			continue
		}
		wantError(t, err, nil, path, c.want)
	}

	writePrivate(t, path, file)
	require.NoError(t, os.Chmod(path, 0o644))
	_, err = h.VoteKey()
	wantError(t, err, nil, "has mode 0644, others can read it: chmod 600 "+path)
	require.NoError(t, os.Remove(path))
	_, err = h.VoteKey()
	wantError(t, err, ErrNoKey, path, "allegro key new --kind validator")
}

func TestVoteKeyIsNeverOverwritten(t *testing.T) {
	h := newHome(t, p2p.RoleValidator)
	before, err := h.VoteKey()
	require.NoError(t, err)
	_, other, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "vote.pem")
	writePrivate(t, file, append([]byte(bom), privatePEM(t, other)...))
	wantError(t, h.NewVoteKey(), ErrKeyExists, h.VoteKeyPath(), "move it away")
	wantError(t, h.ImportVoteKey(file), ErrKeyExists)
	if after, err := h.VoteKey(); err != nil || !after.Private.Equal(before.Private) {
		t.Errorf("the key changed: %v", err)
	}

	require.NoError(t, os.Remove(h.VoteKeyPath()))
	require.NoError(t, h.ImportVoteKey(file))
	if got, err := h.VoteKey(); err != nil || !got.Private.Equal(other) {
		t.Errorf("the imported key is another one: %v", err)
	}
	if got := mode(t, h.VoteKeyPath()); got != 0o600 {
		t.Errorf("mode is %04o", got)
	}
}

func TestImportVoteKeyRefuses(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	file := filepath.Join(t.TempDir(), "vote.pem")
	wantError(t, h.ImportVoteKey(file), os.ErrNotExist, "vote key")
	writePrivate(t, file, []byte("0x01"))
	wantError(t, h.ImportVoteKey(file), nil, file, "is not a key")
	require.NoError(t, os.Chmod(file, 0o604))
	wantError(t, h.ImportVoteKey(file), nil, "others can read it")
	if _, err := os.Stat(h.VoteKeyPath()); err == nil {
		t.Error("a key that was refused is in the home")
	}
}

func TestIdentityFile(t *testing.T) {
	h := newHome(t, p2p.RoleClient)
	before, err := h.Identity()
	require.NoError(t, err)
	_, err = h.NewIdentity()
	wantError(t, err, ErrKeyExists, h.IdentityPath())
	if after, err := h.Identity(); err != nil || after.PeerID() != before.PeerID() {
		t.Errorf("the transport key changed: %v", err)
	}

	require.NoError(t, os.Chmod(h.IdentityPath(), 0o644))
	_, err = h.Identity()
	wantError(t, err, nil, "has mode 0644, others can read it")
	writePrivate(t, h.IdentityPath(), []byte("no key"))
	_, err = h.Identity()
	wantError(t, err, nil, "not a libp2p private key")

	require.NoError(t, os.Remove(h.IdentityPath()))
	_, err = h.Identity()
	wantError(t, err, ErrNoKey, "allegro key new --kind p2p")
	id, err := h.NewIdentity()
	if err != nil || id.PeerID() == before.PeerID() {
		t.Errorf("new identity %s, %v", id.PeerID(), err)
	}
}

func TestImportIdentity(t *testing.T) {
	h, from := newHome(t, p2p.RoleClient), newHome(t, p2p.RoleClient)
	_, err := h.ImportIdentity(from.IdentityPath())
	wantError(t, err, ErrKeyExists)
	require.NoError(t, os.Remove(h.IdentityPath()))
	other := filepath.Join(h.Dir(), "other")
	require.NoError(t, os.WriteFile(other, []byte("no key"), 0o600))
	_, err = h.ImportIdentity(other)
	wantError(t, err, nil, "not a libp2p private key")
	id, err := h.ImportIdentity(from.IdentityPath())
	require.NoError(t, err)
	if got, err := h.Identity(); err != nil || got.PeerID() != id.PeerID() {
		t.Errorf("imported %s, have %s, %v", id.PeerID(), got.PeerID(), err)
	}
}

// A new vote key implies a lost disk. The old next key may have voted from that disk, so it is discarded.
func TestNewVoteKeyHasNoNext(t *testing.T) {
	h, err := Create(filepath.Join(t.TempDir(), "dave"), DefaultConfig(p2p.RoleValidator))
	require.NoError(t, err)
	next, err := h.NextVoteKey()
	require.NoError(t, err)
	if err := h.NewVoteKey(); !errors.Is(err, ErrKeyExists) {
		t.Fatalf("the key is there: %v", err)
	}
	if same, err := h.NextVoteKey(); err != nil || !same.Private.Equal(next.Private) {
		t.Fatalf("the next key has changed: %v", err)
	}
	require.NoError(t, errors.Join(os.Remove(h.VoteKeyPath()), h.NewVoteKey()))
	if other, err := h.NextVoteKey(); err != nil || other.Private.Equal(next.Private) {
		t.Fatalf("the lost key's successor was kept: %v", err)
	}
}

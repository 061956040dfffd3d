package webhook

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/allegro-p2p/allegro/internal/private"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

const (
	secretPrefix = "whsec_"
	// minSecret and maxSecret bound a secret, in bytes, as Standard Webhooks does.
	minSecret = 24
	maxSecret = 64
	// maxSecretFile bounds the size of a secret file, in bytes.
	maxSecretFile = 1 << 10
)

// Secret is the key that a peer and a receiver share to sign and verify messages. Create it with [ParseSecret] or
// [LoadSecret]. Printing it never reveals the key.
type Secret struct{ key []byte }

// Format implements [fmt.Formatter], so that no verb prints the secret.
func (Secret) Format(f fmt.State, _ rune) {
	fmt.Fprint(f, secretPrefix+"…")
}

// GenerateSecret returns a new secret in the format of [ParseSecret].
func GenerateSecret() string {
	key := make([]byte, 32)
	rand.Read(key) // never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(key)
}

// ParseSecret parses a secret: whsec_ followed by the base64 of 24 to 64 bytes. Errors do not quote the input.
func ParseSecret(text string) (Secret, error) {
	encoded, ok := strings.CutPrefix(text, secretPrefix)
	if !ok {
		return Secret{}, errors.New("webhook secret does not start with " + secretPrefix)
	}
	key, err := base64.StdEncoding.Strict().DecodeString(encoded)
	if err != nil {
		return Secret{}, errors.New("webhook secret is not base64 after " + secretPrefix)
	}
	if len(key) < minSecret || len(key) > maxSecret {
		return Secret{}, fmt.Errorf("webhook secret has %d bytes: expected %d to %d", len(key), minSecret, maxSecret)
	}
	return Secret{key}, nil
}

// LoadSecret reads a secret from a file, ignoring a byte-order mark and surrounding white space. It refuses a file that
// the group or others can read. The error wraps [fs.ErrNotExist] if the file is missing.
func LoadSecret(path string) (_ Secret, err error) {
	f, err := os.Open(path)
	if err != nil {
		return Secret{}, fmt.Errorf("webhook secret: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return Secret{}, fmt.Errorf("webhook secret: %w", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxSecretFile {
		return Secret{}, fmt.Errorf("webhook secret: %s is not a regular file of at most 1 KiB", path)
	}
	if err := private.Check(path, info.Mode()); err != nil {
		return Secret{}, fmt.Errorf("webhook secret %w", err)
	}
	data, err := io.ReadAll(io.LimitReader(f, maxSecretFile))
	if err != nil {
		return Secret{}, fmt.Errorf("webhook secret: %w", err)
	}
	if data, err = strict.Text(data); err != nil {
		return Secret{}, fmt.Errorf("webhook secret: %s %w", path, err)
	}
	s, err := ParseSecret(strings.TrimSpace(string(data)))
	if err != nil {
		return Secret{}, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}

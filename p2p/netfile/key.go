package netfile

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
)

// Key is a 32-byte public key. Its text form is 0x and 64 hex digits, or empty for the zero key.
type Key [32]byte

// String returns the text in lower case.
func (k Key) String() string {
	if k == (Key{}) {
		return ""
	}
	return "0x" + hex.EncodeToString(k[:])
}

// MarshalText returns the text in lower case.
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText parses a key, ignoring surrounding white space.
func (k *Key) UnmarshalText(text []byte) error {
	text = bytes.TrimSpace(text)
	if len(text) == 0 {
		*k = Key{}
		return nil
	}
	digits, ok := strings.CutPrefix(string(text), "0x")
	raw, err := hex.DecodeString(digits)
	if !ok || err != nil || len(raw) != len(k) {
		return fmt.Errorf("%q is not a key: expected 0x and %d hex digits", text, 2*len(k))
	}
	*k = Key(raw)
	return nil
}

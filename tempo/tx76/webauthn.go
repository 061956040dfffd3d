package tx76

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/ethereum/go-ethereum/common"
)

// Sizes of a WebAuthn signature after its first byte, r ‖ s ‖ x ‖ y included.
const (
	webAuthnMin = 4 * 32
	webAuthnMax = 2048
)

// authDataLength is the only accepted length of the authenticator data: RP id
// hash, flags and counter, with neither attested credentials nor extensions.
const authDataLength = 32 + 1 + 4

// Bits of the authenticator data's flags byte.
const (
	flagUserPresent  = 0x01
	flagUserVerified = 0x04
	flagAttested     = 0x40
	flagExtensions   = 0x80
)

// maxClientDataDepth bounds the nesting of clientDataJSON. Browsers write a flat object. The chain's parser has its own
// depth limit, and this package must not accept anything that the chain rejects.
const maxClientDataDepth = 16

// verifyWebAuthn returns the account of a passkey assertion over hash.
func verifyWebAuthn(hash common.Hash, sig []byte) (common.Address, error) {
	body := sig[1:]
	data, rsxy := body[:len(body)-webAuthnMin], body[len(body)-webAuthnMin:]
	if len(data) <= authDataLength {
		return common.Address{}, fmt.Errorf("%d bytes before the signature are too few for %d bytes of authenticator data and the client data", len(data), authDataLength)
	}
	authData, clientData := data[:authDataLength], data[authDataLength:]
	if err := checkAuthenticatorFlags(authData[32]); err != nil {
		return common.Address{}, err
	}
	if err := checkClientData(clientData, hash); err != nil {
		return common.Address{}, fmt.Errorf("client data: %w", err)
	}
	clientHash := sha256.Sum256(clientData)
	digest := sha256.Sum256(append(bytes.Clone(authData), clientHash[:]...))
	return verifyRSXY(digest[:], rsxy)
}

// checkAuthenticatorFlags requires user presence or verification, and no appended data.
func checkAuthenticatorFlags(flags byte) error {
	switch {
	case flags&(flagUserPresent|flagUserVerified) == 0:
		return errors.New("authenticator flags indicate neither user presence nor verification")
	case flags&flagAttested != 0:
		return errors.New("authenticator data carries attested credentials")
	case flags&flagExtensions != 0:
		return errors.New("authenticator data carries extensions")
	}
	return nil
}

// checkClientData requires the JSON object of an assertion whose challenge is hash.
//
// It accepts only a subset of JSON, so that no other parser can see a different challenge in the same bytes or reject
// them: valid Unicode, no escape sequence in the name of a member of that object, and each of the two required members
// exactly once, with a value in its exact spelling. Other values may have escape sequences, which Android uses for the
// slashes of the origin.
func checkClientData(data []byte, hash common.Hash) error {
	switch {
	case !utf8.Valid(data):
		return errors.New("not UTF-8")
	case !json.Valid(data):
		return errors.New("not JSON")
	case hasUnpairedSurrogate(data):
		return errors.New("an escape sequence is an unpaired surrogate")
	}
	want := map[string]string{
		"type":      "webauthn.get",
		"challenge": base64.RawURLEncoding.EncodeToString(hash[:]),
	}
	seen := make(map[string]bool, len(want))
	dec := json.NewDecoder(bytes.NewReader(data))
	if token, _ := dec.Token(); token != json.Delim('{') {
		return errors.New("not a JSON object")
	}
	for dec.More() {
		token, err := literalToken(dec, data)
		if err != nil {
			return fmt.Errorf("name of a member: %w", err)
		}
		name, _ := token.(string)
		expected, known := want[name]
		if !known {
			if err := skipValue(dec); err != nil {
				return fmt.Errorf("member %q: %w", name, err)
			}
			continue
		}
		if seen[name] {
			return fmt.Errorf("member %q twice", name)
		}
		seen[name] = true
		value, err := literalToken(dec, data)
		if err != nil {
			return fmt.Errorf("member %q: %w", name, err)
		}
		if value != expected {
			return fmt.Errorf("member %q is not %q", name, expected)
		}
	}
	if len(seen) < len(want) {
		return errors.New("member \"type\" or \"challenge\" missing")
	}
	return nil
}

// literalToken returns the next token of a decoder that reads data. It fails if the token has an escape sequence.
func literalToken(dec *json.Decoder, data []byte) (json.Token, error) {
	begin := dec.InputOffset()
	token, err := dec.Token()
	if err == nil && bytes.IndexByte(data[begin:dec.InputOffset()], '\\') >= 0 {
		return nil, errors.New("escape sequences are not accepted")
	}
	return token, err
}

// hasUnpairedSurrogate reports whether valid JSON has an escape sequence for half of a UTF-16 surrogate pair. Parsers
// disagree about those (RFC 8259, section 8.2).
func hasUnpairedSurrogate(data []byte) bool {
	const escapeLength = len(`\ud800`)
	for i := 0; i < len(data); i++ {
		if data[i] != '\\' {
			continue
		}
		switch {
		case startsWithSurrogate(data[i:], "89abAB") && startsWithSurrogate(data[i+escapeLength:], "cdefCDEF"):
			i += 2*escapeLength - 1
		case startsWithSurrogate(data[i:], "89abcdefABCDEF"):
			return true
		default:
			i++ // the escaped character may be a backslash
		}
	}
	return false
}

// startsWithSurrogate reports whether data starts with \ud or \uD, followed by one of the given digits.
func startsWithSurrogate(data []byte, digits string) bool {
	return len(data) > 3 && (string(data[:3]) == `\ud` || string(data[:3]) == `\uD`) && bytes.ContainsAny(data[3:4], digits)
}

// HasEscapes reports whether sig is a WebAuthn signature whose client data has escape sequences. It does not verify
// the signature.
func HasEscapes(sig []byte) bool {
	const begin = 1 + authDataLength
	end := len(sig) - webAuthnMin
	return end > begin && sig[0] == markWebAuthn && bytes.IndexByte(sig[begin:end], '\\') >= 0
}

// skipValue consumes one JSON value of bounded depth from dec.
func skipValue(dec *json.Decoder) error {
	for depth := 0; ; {
		token, err := dec.Token()
		if err != nil {
			return err
		}
		switch token {
		case json.Delim('{'), json.Delim('['):
			if depth++; depth > maxClientDataDepth {
				return fmt.Errorf("nested deeper than %d", maxClientDataDepth)
			}
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth == 0 {
			return nil
		}
	}
}

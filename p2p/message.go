package p2p

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
)

// extensionFields collects the trailing fields that a later version has added to a message. With it as the last field,
// decoding ignores unknown fields.
type extensionFields []rlp.RawValue

// printable replaces unprintable characters with spaces.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, s)
}

// checkWord ensures that a string from a peer is safe to print in a log line or a table.
func checkWord(what, s string, limit int) error {
	if s == "" || len(s) > limit {
		return fmt.Errorf("%s has %d bytes, must have 1 to %d", what, len(s), limit)
	}
	for _, c := range []byte(s) {
		if c < 0x20 || c > 0x7e {
			return fmt.Errorf("%s %q is not printable ASCII", what, s)
		}
	}
	return nil
}

// maxRejectText limits the text of a rejection on the wire to about two lines, in bytes.
const maxRejectText = 512

// maxRejectCode limits the code of a rejection, in bytes.
const maxRejectCode = 32

// rejectBody is the RLP form of a rejection: [code, text, retryable].
type rejectBody struct {
	Code      string
	Text      string
	Retryable bool
	Further   extensionFields `rlp:"tail"`
}

func newRejectBody(r *fastpay.Reject) rejectBody {
	text := r.Text
	if len(text) > maxRejectText {
		text = strings.ToValidUTF8(text[:maxRejectText], "")
	}
	return rejectBody{Code: string(r.Code), Text: text, Retryable: r.Retryable}
}

// reject validates a received rejection. It keeps unknown codes, so that users can see them. It blanks control
// characters, so that the text cannot control a terminal.
func (b *rejectBody) reject() (*fastpay.Reject, error) {
	if b.Code == "" || len(b.Code) > maxRejectCode || len(b.Text) > maxRejectText {
		return nil, fmt.Errorf("%w: rejection has a code of %d bytes and a text of %d bytes", wire.ErrMalformed, len(b.Code), len(b.Text))
	}
	return &fastpay.Reject{Code: fastpay.Code(printable(b.Code)), Text: printable(b.Text), Retryable: b.Retryable}, nil
}

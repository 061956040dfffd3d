package p2p

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/ethereum/go-ethereum/rlp"
)

// further are the fields at the end of a message that a later version has added. A message
// that has it as its last field can grow: readers pass over what they do not know.
type extensionFields []rlp.RawValue

// printable blanks what is not printable.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, s)
}

// checkWord keeps what a peer calls itself fit for a log line and a table.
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

// maxRejectText bounds the text of a refusal on the wire, in bytes: two lines for
// people.
const maxRejectText = 512

// maxRejectCode bounds its code, in bytes.
const maxRejectCode = 32

// rejectBody is the RLP form of a refusal: [code, text, retryable].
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

// reject returns the refusal that another peer sent. A code that this version
// does not know is kept: it is told to people. Control characters are blanked, so
// that the text cannot steer a terminal.
func (b *rejectBody) reject() (*fastpay.Reject, error) {
	if b.Code == "" || len(b.Code) > maxRejectCode || len(b.Text) > maxRejectText {
		return nil, fmt.Errorf("%w: rejection has a code of %d bytes and a text of %d bytes", wire.ErrMalformed, len(b.Code), len(b.Text))
	}
	return &fastpay.Reject{Code: fastpay.Code(printable(b.Code)), Text: printable(b.Text), Retryable: b.Retryable}, nil
}

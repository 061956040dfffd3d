package httpkit

import (
	"net/http"
	"strings"
)

const (
	// KeyHeader is the header for an idempotency key, as in the IETF draft of that name.
	KeyHeader = "Idempotency-Key"
	// maxKey limits a key, in bytes.
	maxKey = 128
)

// IdempotencyKey returns a request's key, or "" if it has none. The draft requires a quoted string, in which a
// backslash escapes quotes and backslashes. Unquoted keys are accepted too, because many programs send them.
func IdempotencyKey(r *http.Request) (string, error) {
	values := r.Header.Values(KeyHeader)
	if len(values) == 0 {
		return "", nil
	}
	if len(values) > 1 {
		return "", BadRequestf("%s appears %d times, but may appear only once", KeyHeader, len(values))
	}
	text, quoted := strings.CutPrefix(values[0], `"`)
	var key strings.Builder
	closed := !quoted
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case quoted && c == '"' && i == len(text)-1:
			closed = true
			continue
		case quoted && c == '\\' && i+1 < len(text) && (text[i+1] == '"' || text[i+1] == '\\'):
			i++
			c = text[i]
		case c < ' ' || c > '~' || c == '"' || c == '\\' || !quoted && strings.IndexByte(" ,;", c) >= 0:
			return "", BadRequestf(`%s %q must be printable ASCII in quotes, such as "8e03978e-40d5-43e8-bc93-6894a57f9324"`, KeyHeader, values[0])
		}
		key.WriteByte(c)
	}
	if !closed || key.Len() == 0 || key.Len() > maxKey {
		return "", BadRequestf("%s has %d bytes, but must have 1 to %d, in a pair of quotes", KeyHeader, key.Len(), maxKey)
	}
	return key.String(), nil
}

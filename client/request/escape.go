package request

import (
	"fmt"
	"strings"
)

// literal reports whether a byte is written unescaped: the unreserved characters of RFC 3986, and the separators of
// multiaddrs.
func literal(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-._~/:", c) >= 0
}

// escape writes a value, with every other byte as % and two upper-case hex digits.
func escape(b *strings.Builder, value string) {
	for i := range len(value) {
		if c := value[i]; literal(c) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(b, "%%%02X", c)
		}
	}
}

// unescape is the inverse of escape. It rejects any other spelling.
func unescape(text string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case literal(c):
		case c == '%' && i+2 < len(text) && upperHex(text[i+1]) >= 0 && upperHex(text[i+2]) >= 0:
			c = byte(upperHex(text[i+1])<<4 | upperHex(text[i+2]))
			if literal(c) {
				return "", fmt.Errorf("%s encodes %c, which must not be escaped", text[i:i+3], c)
			}
			i += 2
		case c == '%':
			return "", fmt.Errorf("%%%s is not a valid escape: expected %% and two upper-case hex digits", text[i+1:min(i+3, len(text))])
		default:
			return "", fmt.Errorf("%q must be written as %%%02X", text[i:i+1], c)
		}
		b.WriteByte(c)
	}
	return b.String(), nil
}

// upperHex returns the value of an upper-case hex digit, or -1.
func upperHex(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

// Package printable decides which characters of a user's text can be displayed as they are.
package printable

import (
	"strconv"
	"strings"
	"unicode"
)

// joiners are the invisible characters that ordinary spelling requires: the Mongolian vowel separator, and the
// zero-width non-joiner and joiner of Persian, Indic scripts and emoji.
const joiners = "\u180e\u200c\u200d"

// Rune reports whether r is a letter, mark, number, punctuation, symbol, space or joiner. Other characters can move a
// cursor, or hide or reorder text.
func Rune(r rune) bool { return unicode.IsGraphic(r) || strings.ContainsRune(joiners, r) }

// Escape replaces each character that [Rune] refuses with its Go escape sequence.
func Escape(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return !Rune(r) }) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if Rune(r) {
			b.WriteRune(r)
		} else {
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
	}
	return b.String()
}

var quoteEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// Quote is like [strconv.Quote], but keeps all characters that [Rune] accepts.
func Quote(s string) string { return `"` + Escape(quoteEscaper.Replace(s)) + `"` }

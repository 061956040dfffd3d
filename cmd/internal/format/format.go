// Package format formats text, numbers and times for a terminal.
package format

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/ethereum/go-ethereum/common"
)

// OptionalHash is a hash as a JSON string, null for the zero hash.
func OptionalHash(h common.Hash) *string {
	if h == (common.Hash{}) {
		return nil
	}
	return new(h.Hex())
}

// Plural writes a number of things.
func Plural(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// Row is one line of a table for people: what it is and what it says.
type Row [2]string

// PrintRows writes rows under a heading.
func PrintRows(w io.Writer, heading string, rows []Row) error {
	fmt.Fprintln(w, heading)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		fmt.Fprintf(t, "  %s\t%s\n", r[0], Printable(r[1]))
	}
	return t.Flush()
}

// Number writes whole numbers in full and others with four digits.
func Number(v float64) string {
	if v == math.Trunc(v) && math.Abs(v) < 1e15 {
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}

// Printable escapes what could move a terminal's cursor or hide text: s may come
// from a file or a peer that nobody vouches for.
func Printable(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
	}
	return b.String()
}

// ShortPeer is the end of a peer id, which tells peers apart.
func ShortPeer(id string) string { return "…" + id[max(len(id)-6, 0):] }

// Or writes a text that may be unknown.
func Or(s *string, unknown string) string {
	if s == nil {
		return unknown
	}
	return *s
}

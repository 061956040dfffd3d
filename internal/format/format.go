// Package format formats text, numbers and times for a terminal.
package format

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/internal/printable"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// OptionalHash returns a hash in hex, or nil for the zero hash.
func OptionalHash(h common.Hash) *string {
	if h == (common.Hash{}) {
		return nil
	}
	return new(h.Hex())
}

// Plural formats a count and a noun, adding "s" unless the count is 1.
func Plural(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// Row is a label and its value.
type Row [2]string

// PrintRows prints a heading followed by aligned rows. It escapes the values with [Printable].
func PrintRows(w io.Writer, heading string, rows []Row) error {
	fmt.Fprintln(w, heading)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		fmt.Fprintf(t, "  %s\t%s\n", r[0], Printable(r[1]))
	}
	return t.Flush()
}

// Number formats an integer in full, and any other number with four significant digits.
func Number(v float64) string {
	if v == math.Trunc(v) && math.Abs(v) < 1e15 {
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}

// Printable escapes characters that could move a terminal's cursor or hide text. Use it for text from files and other
// peers.
func Printable(s string) string { return printable.Escape(s) }

// ShortPeer abbreviates a peer ID to its last characters, because all IDs start alike.
func ShortPeer(id string) string { return "…" + id[max(len(id)-6, 0):] }

// Or returns *s, or unknown if s is nil.
func Or(s *string, unknown string) string {
	if s == nil {
		return unknown
	}
	return *s
}

// Amount formats a decimal number of units as tokens, or as units if the asset is unknown. The number may be negative:
// an account's spendable balance is, if it has promised more than it holds.
func Amount(units string, decimals *uint8, symbol *string) string {
	digits, negative := strings.CutPrefix(units, "-")
	n, err := uint256.FromDecimal(digits)
	if err != nil || decimals == nil || symbol == nil {
		return units + " units"
	}
	text := netfile.FormatAmount(*n, *decimals) + " " + *symbol
	if negative {
		return "-" + text
	}
	return text
}

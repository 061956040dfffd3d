// Package sheet writes CSV that is safe to open in a spreadsheet. Spreadsheets guess a cell's type: they evaluate text
// that looks like a formula, and turn 007 into 7 and MAR-7 into a date.
//
// The package does not use encoding/csv, which quotes a cell only for its own separator. A spreadsheet may split at
// both commas and semicolons.
package sheet

import (
	"bufio"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/printable"
)

// Cell is one value of a row. The zero value is empty.
type Cell struct {
	value  string
	number bool
}

// Number returns a cell for a string of digits with at most one decimal point.
func Number(decimal string) Cell { return Cell{decimal, true} }

// Time returns a cell with a date and time in UTC.
func Time(t time.Time) Cell { return Cell{value: t.UTC().Format(time.DateTime)} }

var (
	// plain matches text that a spreadsheet displays unchanged, unless it also matches wordValue. Numbers with 12 or
	// more digits would be shown with an exponent.
	plain = regexp.MustCompile(`^(\pL.*|0x[0-9a-fA-F]{40,}|[1-9][0-9]{0,10}|)$`)
	// wordValue matches dates and booleans that begin with a letter.
	wordValue = regexp.MustCompile(`(?i)^(true|false|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\pL*[-/.,\pZ]*[0-9][-/.,:\pZ0-9]*)\pZ*$`)
	// inner matches the start of a formula that would appear if a spreadsheet split at the other separator.
	inner = regexp.MustCompile(`([,;])([\pZ\p{Cf}"]*[-=+@＝＋－＠])`)
)

// Text returns a cell for untrusted text. It inserts an apostrophe before anything that a spreadsheet would interpret,
// and replaces unprintable characters with spaces.
func Text(text string) Cell {
	text = strings.Map(func(r rune) rune {
		if !printable.Rune(r) {
			return ' '
		}
		return r
	}, text)
	if !plain.MatchString(text) || wordValue.MatchString(text) {
		text = "'" + text
	}
	return Cell{value: inner.ReplaceAllString(text, "$1'$2")}
}

// Writer writes CSV rows. Create it with [New], and call [Writer.Flush] at the end.
type Writer struct {
	out              *bufio.Writer
	separator, point string
	start            string // prefix of the next row
}

// New returns a Writer. With decimalComma it writes numbers as 10,50 and separates cells with semicolons.
func New(out io.Writer, decimalComma bool) *Writer {
	// Excel recognizes UTF-8 only after a byte-order mark.
	w := &Writer{out: bufio.NewWriter(out), separator: ",", point: ".", start: "\uFEFF"}
	if decimalComma {
		w.separator, w.point = ";", ","
	}
	return w
}

// Row writes one row.
func (w *Writer) Row(cells ...Cell) error {
	values := make([]string, len(cells))
	for i, c := range cells {
		if c.number {
			c.value = strings.Replace(c.value, ".", w.point, 1)
		}
		if strings.ContainsAny(c.value, `,;" `) {
			c.value = `"` + strings.ReplaceAll(c.value, `"`, `""`) + `"`
		}
		values[i] = c.value
	}
	_, err := w.out.WriteString(w.start + strings.Join(values, w.separator) + "\r\n")
	w.start = ""
	return err
}

// Flush writes any buffered data.
func (w *Writer) Flush() error { return w.out.Flush() }

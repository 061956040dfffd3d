// Package sheet writes CSV for spreadsheets, which guess what a cell means: they run text that looks like
// a formula, and turn 007 into 7 and MAR-7 into a date.
//
// It does not use encoding/csv, which quotes a cell only for its own separator, while a spreadsheet may
// split at commas and semicolons alike.
package sheet

import (
	"bufio"
	"io"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// Cell is one value of a row. The zero value is empty.
type Cell struct {
	value  string
	number bool
}

// Number is a cell with digits and at most one decimal point.
func Number(decimal string) Cell { return Cell{decimal, true} }

// Time is a cell with a date and a time, in UTC.
func Time(t time.Time) Cell { return Cell{value: t.UTC().Format(time.DateTime)} }

var (
	// plain is text that a spreadsheet shows as it is, unless it is a wordValue. From 12 digits on a
	// number gets an exponent.
	plain = regexp.MustCompile(`^(\pL.*|0x[0-9a-fA-F]{40,}|[1-9][0-9]{0,10}|)$`)
	// wordValue is a date or a truth value that begins with a letter.
	wordValue = regexp.MustCompile(`(?i)^(true|false|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\pL*[-/., ]*[0-9][-/.,: 0-9]*) *$`)
	// inner is where a formula would begin for a spreadsheet that splits at the other separator.
	inner = regexp.MustCompile(`([,;])([ "]*[-=+@＝＋－＠])`)
)

// Text is a cell with anybody's text. An apostrophe stands before whatever a spreadsheet would take for
// something else, and what cannot be printed becomes a space.
func Text(text string) Cell {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
	if !plain.MatchString(text) || wordValue.MatchString(text) {
		text = "'" + text
	}
	return Cell{value: inner.ReplaceAllString(text, "$1'$2")}
}

// Writer writes rows. Make it with [New], and call [Writer.Flush] at the end.
type Writer struct {
	out              *bufio.Writer
	separator, point string
	start            string // what the next row begins with
}

// New returns a writer. With decimalComma it writes 10,50 and semicolons between the cells.
func New(out io.Writer, decimalComma bool) *Writer {
	// Excel reads UTF-8 only behind a byte-order mark.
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

// Flush writes what is buffered.
func (w *Writer) Flush() error { return w.out.Flush() }

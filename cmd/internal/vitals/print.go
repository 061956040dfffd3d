package vitals

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/internal/format"
)

// Document is one report on a set of peers, as allegro metrics prints it in JSON.
type Document struct {
	Schema string `json:"schema"`
	Micros string `json:"unix_micros"` // time of the scrape, on the local clock
	Peers  []Peer `json:"peers"`
}

// Schema names the format of [Document].
const Schema = "allegro.metrics/v1"

// Peer is the report on one peer: its vitals, the requested series, or an error.
type Peer struct {
	Source  string  `json:"source"`          // URL or home
	Error   *string `json:"error"`           // null if it responded
	Seconds float64 `json:"seconds"`         // interval that the rates cover; 0 for series
	Vitals  []Line  `json:"vitals,omitzero"` // in the order of All
	// Conditions names the peer's failing health conditions.
	Conditions []string `json:"conditions,omitempty"`
	Series     []Series `json:"series,omitzero"` // by name, then labels

	SeriesCount int `json:"-"` // before the filter
}

// Print writes a report as text, one peer after another.
func Print(out, notes io.Writer, doc *Document) error {
	for i := range doc.Peers {
		p := &doc.Peers[i]
		if len(doc.Peers) > 1 || p.Vitals != nil {
			if i > 0 {
				fmt.Fprintf(out, "\n")
			}
			fmt.Fprintf(out, "%s", p.Source)
			if p.Vitals != nil {
				fmt.Fprintf(out, "   rates over %.2g s", p.Seconds)
			}
			fmt.Fprintf(out, "\n")
		}
		switch {
		case p.Error != nil:
			fmt.Fprintf(out, "  no metrics: %s\n", format.Printable(*p.Error))
		case p.Vitals != nil:
			if err := printVitals(out, p.Vitals); err != nil {
				return err
			}
			if len(p.Conditions) > 0 {
				fmt.Fprintf(out, "  failing conditions: %s (allegro doctor explains them)\n", format.Printable(strings.Join(p.Conditions, ", ")))
			}
		default:
			if len(p.Series) == 0 {
				fmt.Fprintf(notes, "none of the %d series at %s matches: --filter . shows all\n", p.SeriesCount, p.Source)
			}
			if err := printSeries(out, p.Series); err != nil {
				return err
			}
		}
	}
	return nil
}

// printVitals writes a table of the vitals that the peer has. A final line names the others, which belong to another
// role or have no data yet.
func printVitals(w io.Writer, lines []Line) error {
	var table bytes.Buffer
	var absent []string
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "  \tNOW\tPER SECOND\tMEDIAN\tTAIL\tVERDICT\n")
	for i := range lines {
		l := &lines[i]
		if !l.Present {
			absent = append(absent, l.Name)
			continue
		}
		row := []string{l.Name, "", "", "", "", ""}
		count := l.Unit
		if l.TailQuantile != "" {
			count = unitCount // of observations
			row[3], row[4] = l.quantileText(l.P50), l.TailQuantile+" "+l.quantileText(l.Tail)
		}
		row[1] = count.text(l.Value)
		if l.Rate != nil {
			row[2] = count.text(rounded(*l.Rate))
		}
		if l.Verdict != nil {
			row[5] = fmt.Sprintf("%-4s  (%s)", *l.Verdict, l.Threshold)
		}
		fmt.Fprintf(t, "  %s\n", strings.Join(row, "\t"))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	if len(absent) > 0 {
		fmt.Fprintf(&table, "  no data: %s\n", strings.Join(absent, ", "))
	}
	for line := range strings.Lines(table.String()) {
		fmt.Fprintf(w, "%s\n", strings.TrimRight(line, " \n"))
	}
	return nil
}

// quantileText formats a quantile, or the highest bucket bound if the quantile exceeds it.
func (l *Line) quantileText(v *float64) string {
	if v == nil && l.highest != nil {
		return ">" + l.Unit.text(l.highest)
	}
	return l.Unit.text(v)
}

// rounded rounds a rate to one decimal.
func rounded(rate float64) *float64 {
	const tenths = 10
	rate = float64(int64(rate*tenths+0.5)) / tenths
	return &rate
}

func printSeries(w io.Writer, all []Series) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range all {
		fmt.Fprintf(t, "%s\t%s\t%s\n", format.Printable(s.Name), s.LabelText(), s.valueText())
	}
	return t.Flush()
}

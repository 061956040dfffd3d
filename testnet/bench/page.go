package bench

import (
	_ "embed" // the page
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/internal/format"
)

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("page").Parse(pageText))

// page is the template's data.
type page struct {
	Headline, Lead string
	Runs           []pageRun
	Rows           []RowDocument
	Floor          []Fact
}

type pageRun struct {
	Name, PerSecond, OfCeiling string
	Percent                    float64
	Latency, Throughput        chart
	Facts                      []Fact
}

// WritePage writes a benchmark as a self-contained HTML page.
func (d *Document) WritePage(w io.Writer) error {
	p := page{Headline: "The cost of signatures on this machine", Lead: d.lead(), Rows: d.Rows}
	if d.Floor != nil {
		p.Floor = d.Floor.Facts()
	}
	for i := range d.Runs {
		p.Runs = append(p.Runs, d.pageRun(&d.Runs[i]))
	}
	switch {
	case len(d.Runs) > 0:
		p.Headline = fmt.Sprintf("%s payments a second, half of them certified within %s ms", grouped(d.Runs[0].PerSecond), digits(d.Runs[0].QC.P50))
	case len(d.Rows) > 0:
		p.Headline = "Measured performance compared with the targets"
	}
	return pageTemplate.Execute(w, p)
}

// lead describes the network, the machine and the date.
func (d *Document) lead() string {
	parts := []string{}
	if n := d.Network; n != nil {
		parts = append(parts, fmt.Sprintf("%d validators", n.Validators))
		if n.Down > 0 {
			parts = append(parts, fmt.Sprintf("%d of them down", n.Down))
		}
		if n.Aggregators > 0 {
			parts = append(parts, format.Plural(n.Aggregators, "aggregator"))
		}
		if n.Accounts > 0 {
			parts = append(parts, fmt.Sprintf("%d accounts on %d clients", n.Accounts, n.Clients))
		}
		if n.RoundTripMs > 0 {
			parts = append(parts, fmt.Sprintf("%s ms between any two peers", digits(n.RoundTripMs)))
		}
		if n.Payees > 1 {
			parts = append(parts, fmt.Sprintf("%d payees per account", n.Payees))
		}
		if n.ChainDepth > 0 {
			parts = append(parts, fmt.Sprintf("chains of %d payments", n.ChainDepth+1))
		}
	}
	parts = append(parts, fmt.Sprintf("%d cores", d.Machine.Cores), d.Machine.Processor, d.Machine.System, d.Machine.Go, "version "+d.Version)
	if at, err := time.Parse(time.RFC3339, d.Machine.At); err == nil {
		parts = append(parts, at.Format("2 January 2006"))
	}
	return strings.Join(parts, " · ")
}

func (d *Document) pageRun(r *RunDocument) pageRun {
	p := pageRun{Name: r.Name(), PerSecond: grouped(r.PerSecond), Facts: r.Facts()[1:]} // the first fact is the headline figure
	if r.Ceiling > 0 {
		p.Percent = min(100*r.OfCeiling, 100)
		p.OfCeiling = fmt.Sprintf("%.0f %% of the %s that the cores could sign and check", 100*r.OfCeiling, grouped(r.Ceiling))
	}
	lines := []series{
		{"until the payer has the QC", "qc", r.QC.Distribution},
		{"… of a dependent payment", "standing", r.Standing.Distribution},
		{"until the payee is notified", "told", r.Told.Distribution},
	}
	if d.Floor != nil {
		lines = append(lines, series{"skeleton", "skeleton", d.Floor.Steady.Distribution})
	}
	p.Latency, p.Throughput = latencyChart(lines), throughputChart(r.Curve, r.Ceiling)
	return p
}

package dev

import (
	"cmp"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/testnet/bench"
)

// PrintBench writes a benchmark's result as text.
func PrintBench(out io.Writer, doc *bench.Document) error {
	m := &doc.Machine
	fmt.Fprintf(out, "allegro bench   on %s, %s\n", format.Plural(m.Cores, "core"), cmp.Or(m.Processor, m.System))
	if n := doc.Network; n != nil {
		printBenchLoad(out, n)
	}
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(doc.Rows) > 0 {
		printBenchRows(t, doc.Rows)
	}
	if len(doc.Runs) > 0 {
		fmt.Fprintf(t, "\n")
		for i := range doc.Runs {
			fmt.Fprintf(t, "\t%s", doc.Runs[i].Name())
		}
		for i, fact := range doc.Runs[0].Facts() {
			fmt.Fprintf(t, "\n%s", fact.Name)
			for j := range doc.Runs {
				fmt.Fprintf(t, "\t%s", format.Printable(doc.Runs[j].Facts()[i].Value))
			}
		}
		fmt.Fprintf(t, "\n")
	}
	if doc.Floor != nil {
		fmt.Fprintf(t, "\nThe floor, %s\n", format.Plural(doc.Floor.Validators, "validator"))
		for _, fact := range doc.Floor.Facts() {
			fmt.Fprintf(t, "%s\t%s\n", fact.Name, fact.Value)
		}
	}
	return t.Flush()
}

func printBenchLoad(out io.Writer, n *bench.NetworkDocument) {
	load := fmt.Sprintf("%s payments per second", format.Number(n.Rate))
	if n.Rate == 0 {
		load = format.Plural(n.InFlight, "payment") + " in flight per account"
	}
	network := format.Plural(n.Validators, "validator")
	if n.Down > 0 {
		network += fmt.Sprintf(" (%d down)", n.Down)
	}
	if n.Aggregators > 0 {
		network += ", " + format.Plural(n.Aggregators, "aggregator")
	}
	if n.Accounts > 0 {
		network += fmt.Sprintf(", %s on %s", format.Plural(n.Accounts, "account"), format.Plural(n.Clients, "client"))
	}
	fmt.Fprintf(out, "%s; %s, for %s\n", network, load, time.Duration(n.Seconds*float64(time.Second)))
	if b := n.Block; b != nil {
		fmt.Fprintf(out, "a block settles about %d payments to new payees or %d to known ones, however fast they are certified\n", b.NewPayees, b.KnownPayees)
	}
	if n.Payees > 1 {
		fmt.Fprintf(out, "each account pays %d others in turn\n", n.Payees)
	}
	if n.ChainDepth > 0 {
		fmt.Fprintf(out, "%s chained to each, every one spending the previous one\n", format.Plural(n.ChainDepth, "payment"))
	}
	if n.RoundTripMs > 0 {
		fmt.Fprintf(out, "%s ms between any two peers\n", format.Number(n.RoundTripMs))
	}
}

// printBenchRows writes the table of targets.
func printBenchRows(out io.Writer, rows []bench.RowDocument) {
	fmt.Fprintf(out, "\n\tMEASURED\t\tTARGET\tALL RUNS\tFIGURES OF THE MEDIAN\n")
	for i := range rows {
		r := &rows[i]
		met := "missed"
		if r.Met {
			met = "met"
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%.3g to %.3g\t%s\n", r.Name, r.Text(), met, r.Target, r.Values[0], r.Values[len(r.Values)-1], r.Figures)
	}
}

// printCrowd writes the result of --wallets as text.
func printCrowd(out io.Writer, c *bench.Crowd) error {
	return format.PrintRows(out, "", []format.Row{
		{"wallets", format.Plural(c.Wallets, "wallet") + " at " + format.Plural(c.Validators, "validator")},
		{"joined within", c.Joined.Round(time.Second).String()},
		{"memory", format.Number(float64(c.Memory/1024)) + " KiB per wallet and validator"},
		{"reconnects", format.Number(c.Reconnects) + " per minute, for all wallets"},
		{"traffic", format.Number(c.Idle) + " bytes/s per wallet when idle, " + format.Number(c.Busy) + " while others make " + format.Number(c.Others) + " payments/s"},
		{"notified", format.Number(float64(c.Told)) + " of " + format.Number(float64(c.Paid)) + " paid wallets, p50 " + c.Median.Round(time.Millisecond).String() + ", p99 " + c.P99.Round(time.Millisecond).String()},
	})
}

// printFlood writes the result of --flood as text.
func printFlood(out io.Writer, f *bench.Flood) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "%s\tPAID\tLOST\tP50\tP99\tCORES HERE\tOF VALIDATORS\tMEMORY\tOVERLOADED\n", f.Kind)
	for i, p := range []bench.FloodPhase{f.Quiet, f.Flooded, f.After} {
		fmt.Fprintf(t, "%s\t%d\t%d\t%.1f ms\t%.1f ms\t%.2f\t%.2f\t%d MiB\t%d\n", []string{"quiet", "flooded", "two blocks later"}[i],
			p.Paid, p.Lost, 1e3*p.Median.Seconds(), 1e3*p.P99.Seconds(), p.LocalCores, p.ValidatorCores, p.Memory>>20, p.Overloaded)
	}
	return t.Flush()
}

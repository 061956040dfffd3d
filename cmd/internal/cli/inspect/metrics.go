package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/vitals"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// MetricsPrefix is what the names of Allegro's own metrics start with. A peer
// also serves those of libp2p and of the Go runtime.
const MetricsPrefix = "allegro_"

// MetricsCommand shows the metrics of running peers. It needs no Prometheus.
func MetricsCommand() *cli.Command {
	return &cli.Command{
		Name:      "metrics",
		Usage:     "show the key metrics of running peers",
		ArgsUsage: "[PEER…]",
		Description: "PEER is a home directory, or a metrics address as host:port or a URL, with or without /metrics. The\n" +
			"default is the peer running in --home. For all peers of a testnet: allegro metrics net/*/\n\n" +
			"Each peer is read twice. For each key metric the table shows the rate between the two reads, the median,\n" +
			"the 99th percentile (the 1st where low values are bad), and a verdict with its threshold. Percentiles\n" +
			"cover the interval, or the time since startup if nothing was observed in it. – means that there is no\n" +
			"value.",
		Flags: cli.HomeFlags(
			&cli.DurationFlag{Name: "interval", Usage: "`DURATION` between the two reads", Value: time.Second},
			&cli.DurationFlag{Name: "watch", Usage: "read every `DURATION` until interrupted; with -o json, print one object per line"},
			&cli.BoolFlag{Name: "all", Usage: "read once and list all of Allegro's series; histograms show count, mean, median and 99th percentile"},
			&cli.StringFlag{Name: "filter", Usage: "list the series whose name{labels} match `REGEXP`, including those of libp2p and the Go runtime"},
			&cli.BoolFlag{Name: "raw", Usage: "print the peer's response unchanged"},
			&cli.DurationFlag{Name: "timeout", Usage: "give up on a peer after `DURATION`", Value: 5 * time.Second},
		),
		Action: cli.WithOutput(showMetrics),
	}
}

// showMetrics is the action of metrics.
func showMetrics(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	raw, watch := cmd.Bool("raw"), cmd.IsSet("watch")
	if raw && (asJSON || watch || cmd.Bool("all") || cmd.IsSet("filter") || cmd.Args().Len() > 1) {
		return cli.Usagef("--raw prints one peer's response unchanged: omit --filter, --all, --watch, --output and other peers")
	}
	for _, flag := range []string{"timeout", "interval", "watch"} {
		if d := cmd.Duration(flag); d < 0 || d == 0 && (flag != "watch" || watch) {
			return cli.Usagef("%s %s is not positive", flag, d)
		}
	}
	wanted, err := SeriesFilter(cmd.Bool("all"), cmd.String("filter"))
	if err != nil {
		return err
	}
	sources, err := metricsSources(cmd, cmd.Duration("timeout"))
	if err != nil {
		return err
	}
	if raw {
		page, err := sources[0].fetch(ctx)
		if err != nil {
			return err
		}
		_, err = cmd.Root().Writer.Write(page.body)
		return err
	}
	m := &metricsReader{sources: sources, wanted: wanted, looks: make([]look, len(sources))}
	if watch {
		return m.watch(ctx, cmd, asJSON)
	}
	doc, err := m.once(ctx, cmd.Duration("interval"))
	if len(sources) == 1 && err != nil {
		return err // there is nothing to show
	}
	return errors.Join(printOrEncode(cmd, &doc, asJSON), err)
}

// printOrEncode writes one look at peers.
func printOrEncode(cmd *cli.Command, doc *vitals.Document, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	return vitals.Print(cmd.Root().Writer, cmd.Root().ErrWriter, doc)
}

// metricsReader looks at peers again and again.
type metricsReader struct {
	sources []metricsSource
	wanted  func(vitals.Series) bool // nil for the vitals
	looks   []look                   // the last one at each source
}

// look is what a peer told at a moment; families is nil before the first answer.
type look struct {
	at       time.Time
	families vitals.Families
}

// once looks twice, or once if series are wanted. The error is the first of those that
// the document has, too.
func (m *metricsReader) once(ctx context.Context, interval time.Duration) (vitals.Document, error) {
	if m.wanted == nil {
		if _, err := m.look(ctx); err != nil && len(m.sources) == 1 {
			return vitals.Document{}, err
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return vitals.Document{}, ctx.Err()
		}
	}
	return m.look(ctx)
}

// watch looks until ctx ends, which is no error. A peer that no longer answers may come
// back; one that does not answer at first is wrong.
func (m *metricsReader) watch(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	ticks := time.NewTicker(cmd.Duration("watch"))
	defer ticks.Stop()
	doc, err := m.look(ctx)
	if err != nil {
		return err
	}
	for first := m.wanted == nil; ; first = false {
		if !first { // the first look has nothing to compare with
			if err := m.tell(cmd, &doc, asJSON); err != nil {
				return err
			}
		}
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return nil
		}
		if doc, _ = m.look(ctx); ctx.Err() != nil { // what went wrong is in it
			return nil
		}
	}
}

// tell writes one look of many.
func (m *metricsReader) tell(cmd *cli.Command, doc *vitals.Document, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(cmd.Root().Writer).Encode(doc)
	}
	fmt.Fprintf(cmd.Root().Writer, "--- %s\n", cli.Clock(&doc.Micros))
	return vitals.Print(cmd.Root().Writer, cmd.Root().ErrWriter, doc)
}

// look reads every peer once, all at the same time. The error is the first of those
// that the document has, too.
func (m *metricsReader) look(ctx context.Context) (vitals.Document, error) {
	doc := vitals.Document{Schema: vitals.Schema, Micros: document.Micros(time.Now()), Peers: make([]vitals.Peer, len(m.sources))}
	errs := make([]error, len(m.sources))
	var wg sync.WaitGroup
	for i := range m.sources {
		wg.Go(func() { doc.Peers[i], errs[i] = m.lookAt(ctx, i) })
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			doc.Peers[i].Error = new(err.Error())
		}
	}
	for _, err := range errs {
		if err != nil {
			return doc, err
		}
	}
	return doc, nil
}

// lookAt reads a peer, and compares it with the last look.
func (m *metricsReader) lookAt(ctx context.Context, i int) (p vitals.Peer, err error) {
	p.Source = m.sources[i].name
	page, err := m.sources[i].fetch(ctx)
	if err != nil {
		return p, err
	}
	told, err := page.families()
	if err != nil {
		return p, err
	}
	if m.wanted != nil {
		all := vitals.SeriesIn(told)
		p.Series, p.SeriesCount = []vitals.Series{}, len(all)
		for _, s := range all {
			if m.wanted(s) {
				p.Series = append(p.Series, s)
			}
		}
		return p, nil
	}
	before, now := m.looks[i], look{time.Now(), vitals.FamiliesOf(told)}
	m.looks[i] = now
	var passed time.Duration
	if before.families != nil {
		passed = now.at.Sub(before.at)
	}
	p.Seconds = passed.Seconds()
	p.Vitals, p.Conditions = vitals.Read(before.families, now.families, passed), vitals.Failing(now.families)
	return p, nil
}

// SeriesFilter returns which series to list: Allegro's own, or those that a regular
// expression matches; nil for none, but the vitals.
func SeriesFilter(all bool, expression string) (func(vitals.Series) bool, error) {
	if expression == "" {
		if !all {
			return nil, nil
		}
		return func(s vitals.Series) bool { return strings.HasPrefix(s.Name, MetricsPrefix) }, nil
	}
	if all {
		return nil, cli.Usagef("--all and --filter cannot be combined: --filter %s lists all", MetricsPrefix)
	}
	re, err := regexp.Compile(expression)
	if err != nil {
		return nil, cli.Usagef("filter %q is not a regular expression: %w", expression, err)
	}
	return func(s vitals.Series) bool { return re.MatchString(s.Name + s.LabelText()) }, nil
}

package vitals

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// Prefix starts the names of Allegro's own metrics. A peer also serves metrics of libp2p and the Go runtime.
const Prefix = "allegro_"

// Filter returns the filter for [NewReader]: Allegro's own series if all is set, the series that match a regular
// expression if one is given, and otherwise nil.
func Filter(all bool, expression string) (func(Series) bool, error) {
	if expression == "" {
		if !all {
			return nil, nil
		}
		return func(s Series) bool { return strings.HasPrefix(s.Name, Prefix) }, nil
	}
	if all {
		return nil, fmt.Errorf("--all and --filter cannot be combined: --filter %s lists all", Prefix)
	}
	re, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("filter %q is not a regular expression: %w", expression, err)
	}
	return func(s Series) bool { return re.MatchString(s.Name + s.LabelText()) }, nil
}

// Reader scrapes peers repeatedly and compares each scrape with the previous one.
type Reader struct {
	sources []Source
	filter  func(Series) bool
	last    []scrape // by source
}

// scrape is a peer's metrics at one time. families is nil before the first response.
type scrape struct {
	at       time.Time
	families Families
}

// NewReader returns a Reader that reports the series that match filter, or the vitals if filter is nil.
func NewReader(sources []Source, filter func(Series) bool) *Reader {
	return &Reader{sources, filter, make([]scrape, len(sources))}
}

// Once returns one report. Vitals need two scrapes, which are interval apart; series need only one. The error is that
// of the first source that failed, and is also recorded in the report.
func (r *Reader) Once(ctx context.Context, interval time.Duration) (Document, error) {
	if r.filter == nil {
		if _, err := r.readAll(ctx); err != nil && len(r.sources) == 1 {
			return Document{}, err
		}
		if err := wake.Sleep(ctx, interval); err != nil {
			return Document{}, err
		}
	}
	return r.readAll(ctx)
}

// Watch calls report at every interval until ctx ends, which is not an error. A source that fails the first scrape is
// an error. Later failures appear only in the reports, since the peer may come back.
func (r *Reader) Watch(ctx context.Context, interval time.Duration, report func(*Document) error) error {
	ticks := time.NewTicker(interval)
	defer ticks.Stop()
	doc, err := r.readAll(ctx)
	if err != nil {
		return err
	}
	for skip := r.filter == nil; ; skip = false { // the first scrape has no rates
		if !skip {
			if err := report(&doc); err != nil {
				return err
			}
		}
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return nil
		}
		if doc, _ = r.readAll(ctx); ctx.Err() != nil { // doc contains any errors
			return nil
		}
	}
}

// readAll scrapes all sources concurrently. It records every error in the report and returns the first.
func (r *Reader) readAll(ctx context.Context) (Document, error) {
	doc := Document{Schema: Schema, Micros: document.Micros(time.Now()), Peers: make([]Peer, len(r.sources))}
	errs := make([]error, len(r.sources))
	var wg sync.WaitGroup
	for i := range r.sources {
		wg.Go(func() {
			if doc.Peers[i], errs[i] = r.read(ctx, i); errs[i] != nil {
				doc.Peers[i].Error = new(errs[i].Error())
			}
		})
	}
	wg.Wait()
	return doc, cmp.Or(errs...)
}

func (r *Reader) read(ctx context.Context, i int) (Peer, error) {
	p := Peer{Source: r.sources[i].Name}
	page, err := r.sources[i].Fetch(ctx)
	if err != nil {
		return p, err
	}
	families, err := DecodeFamilies(expfmt.NewDecoder(bytes.NewReader(page.Body), page.Format))
	if err != nil {
		return p, noMetrics(p.Source, "the response is not in Prometheus' text format: %v", err)
	}
	if r.filter != nil {
		all := SeriesIn(families)
		p.SeriesCount = len(all)
		p.Series = append([]Series{}, slices.DeleteFunc(all, func(s Series) bool { return !r.filter(s) })...) // not null in JSON
		return p, nil
	}
	before, now := r.last[i], scrape{time.Now(), FamiliesOf(families)}
	r.last[i] = now
	var elapsed time.Duration
	if before.families != nil {
		elapsed = now.at.Sub(before.at)
	}
	p.Seconds = elapsed.Seconds()
	p.Vitals, p.Conditions = Read(before.families, now.families, elapsed), Failing(now.families)
	return p, nil
}

package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/vitals"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
)

// MetricsCommand returns allegro metrics, which reads peers directly and needs no Prometheus.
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
	filter, err := vitals.Filter(cmd.Bool("all"), cmd.String("filter"))
	if err != nil {
		return cli.Usage(err)
	}
	sources, err := metricsSources(cmd, cmd.Duration("timeout"))
	if err != nil {
		return err
	}
	out, notes := cmd.Root().Writer, cmd.Root().ErrWriter
	switch {
	case raw:
		page, err := sources[0].Fetch(ctx)
		if err != nil {
			return metricsError(err)
		}
		_, err = out.Write(page.Body)
		return err
	case watch:
		return metricsError(vitals.NewReader(sources, filter).Watch(ctx, cmd.Duration("watch"), func(doc *vitals.Document) error {
			if asJSON {
				return json.NewEncoder(out).Encode(doc)
			}
			fmt.Fprintf(out, "--- %s\n", format.Clock(&doc.Micros))
			return vitals.Print(out, notes, doc)
		}))
	}
	doc, err := vitals.NewReader(sources, filter).Once(ctx, cmd.Duration("interval"))
	switch err = metricsError(err); {
	case err != nil && len(sources) == 1:
		return err // there is nothing to print
	case asJSON:
		return errors.Join(cli.WriteJSON(out, &doc), err)
	}
	return errors.Join(vitals.Print(out, notes, &doc), err)
}

// metricsError adds the exit code and the hint to a [vitals.FetchError].
func metricsError(err error) error {
	if failed, ok := errors.AsType[vitals.FetchError](err); ok {
		return cli.WithHint(cli.WithCode(cli.ExitUnreachable, err), failed.Hint)
	}
	return err
}

// metricsSources resolves the arguments, which are metrics addresses or home directories. The default is --home.
func metricsSources(cmd *cli.Command, timeout time.Duration) ([]vitals.Source, error) {
	if !cmd.Args().Present() {
		h, err := cli.OpenHome(cmd)
		if err != nil {
			return nil, err
		}
		return []vitals.Source{homeSource(h, timeout)}, nil
	}
	var sources []vitals.Source
	for _, peer := range cmd.Args().Slice() {
		if info, err := os.Stat(peer); err == nil && info.IsDir() {
			h, err := home.Open(filepath.Clean(peer), os.LookupEnv)
			if errors.Is(err, home.ErrNoHome) && cmd.Args().Len() > 1 {
				continue // a glob such as net/*/ also matches other directories
			}
			if err != nil {
				return nil, cli.HomeError(err)
			}
			sources = append(sources, homeSource(h, timeout))
			continue
		}
		address, err := vitals.ParseURL(peer)
		if err != nil {
			return nil, cli.Usage(err)
		}
		sources = append(sources, vitals.HTTPSource(address, timeout))
	}
	if len(sources) == 0 {
		return nil, cli.Usagef("none of the %s is a peer's home directory", format.Plural(cmd.Args().Len(), "argument"))
	}
	return sources, nil
}

// homeSource reads metrics through the API of the home's peer, which works even without metrics.listen.
func homeSource(h *home.Home, timeout time.Duration) vitals.Source {
	return vitals.Source{Name: h.Dir(), Fetch: func(ctx context.Context) (*vitals.Page, error) {
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		client, err := awaitPeer(ctx, h, timeout)
		if err != nil {
			return nil, err
		}
		defer client.Close()
		body, err := client.Raw(limited, api.RouteMetrics, "", nil)
		if err != nil {
			return nil, cli.APIError(err)
		}
		return &vitals.Page{Body: body, Format: expfmt.NewFormat(expfmt.TypeTextPlain)}, nil
	}}
}

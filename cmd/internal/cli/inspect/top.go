package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/top"
	"github.com/allegro-p2p/allegro/internal/api"
)

func TopCommand() *cli.Command {
	return &cli.Command{
		Name:  "top",
		Usage: "watch a running peer: chain, peers, mesh, payments and their QCs",
		Description: "Keys: q quits, t cycles through the topics, p shows the peers, f freezes the display, / filters payments\n" +
			"and peers, the arrows select a payment, enter shows its details and votes, and esc goes back. Round-trip\n" +
			"times are measured every ten seconds. NO_COLOR is respected.\n\n" +
			"With --plain, or if standard output is not a terminal, each line is one JSON object of schema\n" +
			"allegro.snapshot/v1.",
		Flags: []cli.Flag{
			&cli.DurationFlag{Name: "interval", Value: time.Second, Usage: "refresh every `DURATION`"},
			&cli.BoolFlag{Name: "plain", Usage: "print one JSON snapshot per line"},
			&cli.DurationFlag{Name: "timeout", Value: 5 * time.Second, Usage: "wait at most `DURATION` for the peer"},
			cli.HomeFlag(),
		},
		Action: runTop,
	}
}

// measureEvery is how often top has round trips measured: a peer that this one has not
// dialed has none else.
const measureEvery = 10 * time.Second

// runTop watches the peer that runs in the home. One that was started for the moment
// would show its own start only.
func runTop(ctx context.Context, cmd *cli.Command) error {
	if err := cli.NoArgs(cmd); err != nil {
		return err
	}
	interval, timeout := cmd.Duration("interval"), cmd.Duration("timeout")
	if interval <= 0 || timeout <= 0 {
		return cli.Usagef("interval %s and timeout %s must be positive", interval, timeout)
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return cli.Usage(err)
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	client, err := cli.AwaitRunning(waiting, h)
	cancel()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return cli.NotRunningError(h, timeout)
	}
	defer client.Close()
	snapshots := &snapshotReader{client: client, interval: interval, timeout: timeout}
	if _, terminal := cli.Terminal(cmd.Root().Writer); cmd.Bool("plain") || !terminal {
		return printSnapshots(ctx, cmd, snapshots)
	}
	return showSnapshots(ctx, cmd, snapshots, top.New(cmd.Root(), contacts))
}

// snapshotReader asks a peer for its snapshot again and again.
type snapshotReader struct {
	client            *api.Client
	interval, timeout time.Duration
}

// each calls tell with every snapshot, or why there is none, until ctx ends or tell
// fails, whose error it returns.
func (r *snapshotReader) each(ctx context.Context, tell func(*api.Snapshot, error) error) error {
	ticks := time.NewTicker(r.interval)
	defer ticks.Stop()
	var measured time.Time
	for {
		query := url.Values{}
		if time.Since(measured) >= measureEvery {
			measured = time.Now()
			query.Set("measure", "true")
		}
		s, err := r.one(ctx, query)
		if ctx.Err() != nil {
			return nil // watching ends when it is interrupted
		}
		if err := tell(s, err); err != nil {
			return err
		}
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *snapshotReader) one(ctx context.Context, query url.Values) (*api.Snapshot, error) {
	limited, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	s := new(api.Snapshot)
	if err := r.client.Get(limited, api.RouteSnapshot, "", query, s); err != nil {
		return nil, err
	}
	return s, nil
}

// printSnapshots writes one document a line.
func printSnapshots(ctx context.Context, cmd *cli.Command, r *snapshotReader) error {
	out := json.NewEncoder(cmd.Root().Writer)
	out.SetEscapeHTML(false)
	return r.each(ctx, func(s *api.Snapshot, err error) error {
		if errors.Is(err, context.DeadlineExceeded) {
			return cli.Fail(cli.ExitUnreachable, "the peer did not respond within %s", r.timeout)
		}
		if err != nil {
			return cli.APIError(err)
		}
		return out.Encode(s)
	})
}

// showSnapshots runs the display until a key or an interrupt ends it.
func showSnapshots(ctx context.Context, cmd *cli.Command, r *snapshotReader, m top.Model) error {
	reading, stop := context.WithCancel(ctx)
	p := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(cmd.Root().Reader), tea.WithOutput(cmd.Root().Writer), tea.WithoutSignalHandler())
	read := make(chan error, 1)
	go func() {
		read <- r.each(reading, func(s *api.Snapshot, err error) error {
			if err != nil {
				p.Send(top.Failed{Err: err})
			} else {
				p.Send(top.Snapshot{Snapshot: s})
			}
			return nil
		})
	}()
	_, err := p.Run()
	stop()
	err = errors.Join(err, <-read)
	if ctx.Err() != nil {
		return nil // watching ends when it is interrupted
	}
	if err != nil {
		return cli.Fail(cli.ExitInternal, "the display failed: %w", err)
	}
	return nil
}

package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"time"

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

// runTop requires a running peer, because a temporary one would show nothing but its own startup.
func runTop(ctx context.Context, cmd *cli.Command) error {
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
	client, err := awaitPeer(ctx, h, timeout)
	if err != nil {
		return err
	}
	defer client.Close()
	snapshots := &top.Poller{Client: client, Interval: interval, Timeout: timeout}
	if _, terminal := cli.Terminal(cmd.Root().Writer); cmd.Bool("plain") || !terminal {
		return printSnapshots(ctx, cmd, snapshots)
	}
	if err := top.Run(ctx, snapshots, top.New(cmd.Root(), contacts), cmd.Root().Reader, cmd.Root().Writer); err != nil {
		return cli.Fail(cli.ExitInternal, "the display failed: %w", err)
	}
	return nil
}

// printSnapshots prints one JSON snapshot per line.
func printSnapshots(ctx context.Context, cmd *cli.Command, r *top.Poller) error {
	out := json.NewEncoder(cmd.Root().Writer)
	out.SetEscapeHTML(false)
	return r.Each(ctx, func(s *api.Snapshot, err error) error {
		if errors.Is(err, context.DeadlineExceeded) {
			return cli.Fail(cli.ExitUnreachable, "the peer did not respond within %s", r.Timeout)
		}
		if err != nil {
			return cli.APIError(err)
		}
		return out.Encode(s)
	})
}

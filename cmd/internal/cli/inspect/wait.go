package inspect

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/internal/api"
)

func WaitCommand() *cli.Command {
	return &cli.Command{
		Name:  "wait",
		Usage: "wait until a running peer is ready",
		Description: "api: the peer responds to commands.\n" +
			"mesh: every reachable validator is connected, and gossip flows.\n" +
			"quorum: the reachable validators can certify a payment; a validator must also be signing.\n" +
			"block: a new block arrives.\n\n" +
			"On timeout the exit code is 4, and the error says what is missing. It is 6 if no peer is running in the\n" +
			"home.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "for", Value: "quorum", Usage: "wait for `STATE`: api, mesh, quorum or block"},
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "wait at most `DURATION`"},
		),
		Action: cli.WithOutput(waitFor),
	}
}

// waitFor requires a running peer, because a temporary one would be gone when the caller relies on it.
func waitFor(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if err := cli.NoArgs(cmd); err != nil {
		return err
	}
	timeout := cmd.Duration("timeout")
	if timeout <= 0 {
		return cli.Usagef("--timeout %s is not positive", timeout)
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	deadline := time.Now().Add(timeout)
	client, err := awaitPeer(ctx, h, timeout)
	if err != nil {
		return err
	}
	defer client.Close()
	var self api.Self
	left := max(time.Until(deadline), time.Millisecond)
	if err := client.Get(ctx, api.RouteWait, "", url.Values{"for": {cmd.String("for")}, "timeout": {left.String()}}, &self); err != nil {
		return cli.APIError(err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &self)
	}
	if cmd.String("for") == "block" {
		fmt.Fprintf(cmd.Root().Writer, "height %s\n", format.Or(self.Running.Chain.Height, "unknown"))
		return nil
	}
	fmt.Fprintf(cmd.Root().Writer, "%s %q is ready for %s: %d of %d reachable, %d required\n",
		self.Role, self.Name, cmd.String("for"), self.Running.Ready.Weight, self.Running.Ready.Total, self.Running.Ready.Threshold)
	return nil
}

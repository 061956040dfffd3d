package inspect

import (
	"context"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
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
	timeout, err := cli.Timeout(cmd)
	if err != nil {
		return err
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
	if cmd.String("for") == "block" {
		return cli.Result(cmd, asJSON, &self, "height %s", format.Or(self.Running.Chain.Height, "unknown"))
	}
	return cli.Result(cmd, asJSON, &self, "%s %q is ready for %s: %d of %d reachable, %d required",
		self.Role, self.Name, cmd.String("for"), self.Running.Ready.Weight, self.Running.Ready.Total, self.Running.Ready.Threshold)
}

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
		Usage: "wait until a running peer is ready for something",
		Description: "api: its commands are answered. mesh: every validator that can be reached is connected and gossip\n" +
			"flows. quorum: the reached validators can certify a payment; a validator also signs itself.\n" +
			"block: the height moves.\n" +
			"Exit code 4, with what is missing, if that does not come in time; 6 if no peer runs in the home.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "for", Value: "quorum", Usage: "wait for `WHAT`: api, mesh, quorum or block"},
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "wait no longer than this `DURATION`"},
		),
		Action: cli.WithOutput(waitFor),
	}
}

// waitFor asks the running peer; one that was started for the moment would be gone
// when somebody relies on the answer.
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
	waiting, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	client, err := cli.AwaitRunning(waiting, h)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return cli.NotRunningError(h, timeout)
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
	fmt.Fprintf(cmd.Root().Writer, "%s %q is ready for %s: reaches %d of %d, %d are needed\n",
		self.Role, self.Name, cmd.String("for"), self.Running.Ready.Weight, self.Running.Ready.Total, self.Running.Ready.Threshold)
	return nil
}

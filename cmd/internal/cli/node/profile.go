package node

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/shell"
)

// Kinds of profiles.
var (
	timedProfiles    = []string{"cpu", "trace"} // recorded over a period
	snapshotProfiles = []string{"heap", "allocs", "goroutine"}
	profileKinds     = strings.Join(slices.Concat(timedProfiles, snapshotProfiles), ", ")
)

// maxProfile limits how long profiling slows down a peer.
const maxProfile = 5 * time.Minute

func ProfileCommand() *cli.Command {
	return &cli.Command{
		Name: "profile", Usage: "record a CPU, memory or trace profile of a running peer", ArgsUsage: "KIND",
		Description: "KIND is " + profileKinds + ". Open a trace with go tool trace, and the others with go tool pprof.\n" +
			"Profiles are served only on the socket in the peer's home directory, which only its owner can access.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "out", Usage: "write the profile to `FILE`", Required: true},
			&cli.DurationFlag{Name: "for", Usage: "record a cpu or trace profile for `DURATION`, in whole seconds", Value: 10 * time.Second},
		),
		Action: cli.WithOutput(runProfile),
	}
}

// profileDocument is the JSON output of profile.
type profileDocument struct {
	Schema string `json:"schema"`
	Kind   string `json:"kind"`
	File   string `json:"file"`
}

func runProfile(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	kind, err := cli.OneArg(cmd, "KIND")
	if err != nil {
		return err
	}
	wait, timed, snapshot := cmd.Duration("for"), slices.Contains(timedProfiles, kind), slices.Contains(snapshotProfiles, kind)
	switch {
	case !timed && !snapshot:
		return cli.Usagef("unknown profile %q: must be one of %s", kind, profileKinds)
	case snapshot && cmd.IsSet("for"):
		return cli.Usagef("a %s profile is a snapshot: omit --for", kind)
	case wait < time.Second || wait > maxProfile || wait%time.Second != 0:
		return cli.Usagef("--for %s: must be whole seconds, at least 1s and at most %s", wait, maxProfile)
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	client, err := cli.DialRunning(ctx, h)
	if err != nil {
		return err
	}
	if client == nil {
		return cli.WithHint(cli.Fail(cli.ExitUnreachable, "no peer is running in home %s: there is nothing to profile", h.Dir()), cli.RunHint(h))
	}
	defer client.Close()
	var query url.Values
	if timed {
		query = url.Values{"seconds": {strconv.Itoa(int(wait / time.Second))}}
	}
	data, err := client.Raw(ctx, api.RouteProfile, kind, query)
	if err != nil {
		return cli.APIError(err)
	}
	out := cmd.String("out")
	if err := home.WriteFile(out, data, 0o600); err != nil {
		return cli.Usagef("--out: %w", err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, profileDocument{"allegro.profile/v1", kind, out})
	}
	tool := "pprof"
	if kind == "trace" {
		tool = "trace"
	}
	fmt.Fprintf(cmd.Root().ErrWriter, "%s profile written to %s\n  hint: go tool %s %s\n", kind, out, tool, shell.Word(out))
	return nil
}

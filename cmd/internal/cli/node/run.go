package node

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/memory"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/validator"
)

// roleCommand returns the command group of a role, with its subcommand run.
func roleCommand(role p2p.Role, usage, does string) *cli.Command {
	return &cli.Command{
		Name:  string(role),
		Usage: usage,
		Commands: []*cli.Command{{
			Name:  "run",
			Usage: does,
			Description: "Runs until interrupted; a second interrupt exits immediately. Flags override environment variables (such\n" +
				"as ALLEGRO_P2P_LISTEN), which override config.toml. GOLOG_LOG_LEVEL and GOLOG_LOG_FMT override log.level\n" +
				"and log.format in config.toml. The peer connects to the validators listed in network.toml; --peer adds\n" +
				"other peers.",
			Flags: append([]cli.Flag{
				cli.HomeFlag(), cli.OutputFlag(),
				cli.PasswordFileFlag("unlock the account with the password in `FILE`"),
				&cli.BoolFlag{Name: "quiet", Usage: "do not print the banner"},
			}, overrideFlags(role)...),
			Action: cli.WithHome(func(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
				return runRole(ctx, cmd, h, role, asJSON)
			}),
		}},
	}
}

func ValidatorCommand() *cli.Command {
	cmd := roleCommand(p2p.RoleValidator, "vote on payments and settle them", "run a validator")
	cmd.Commands = append(cmd.Commands, exportCommand(), importCommand())
	return cmd
}

func ClientCommand() *cli.Command {
	cmd := roleCommand(p2p.RoleClient, "send and receive payments", "run a wallet as a peer")
	cmd.Commands = append(cmd.Commands, clientAPICommand())
	return cmd
}

func AggregatorCommand() *cli.Command {
	return roleCommand(p2p.RoleAggregator, "archive and serve the network's certified payments", "run an aggregator")
}

// overrides maps the flags of run to config keys. An empty role means all roles.
var overrides = []struct {
	flag, key, usage string
	role             p2p.Role
}{
	{"listen", "p2p.listen", "listen on `MULTIADDR`, such as /ip4/0.0.0.0/tcp/7101 or /ip4/0.0.0.0/udp/7101/quic-v1; repeatable", ""},
	{"announce", "p2p.announce", "advertise `MULTIADDR` to other peers; repeatable", ""},
	{"peer", "p2p.peers", "stay connected to the peer at `MULTIADDR`, which ends in /p2p/ID; repeatable", ""},
	{"chain", "chain.rpc", "`URL` of the chain node", ""},
	{"metrics", "metrics.listen", "serve metrics on `HOST:PORT`", ""},
	{"http", "aggregator.listen", "serve the page and the HTTP API on `HOST:PORT`", p2p.RoleAggregator},
	{"log-level", "log.level", "log `LEVEL`, such as info or info,p2p=debug", ""},
	{"log-format", "log.format", "log as `FORMAT`: auto, text or json", ""},
	{"log-file", "log.file", "also log to `FILE`, as JSON", ""},
}

func overrideFlags(role p2p.Role) []cli.Flag {
	var flags []cli.Flag
	for _, o := range overrides {
		if o.role != "" && o.role != role {
			continue
		}
		if strings.Contains(o.usage, "repeatable") {
			flags = append(flags, &cli.StringSliceFlag{Name: o.flag, Usage: o.usage})
		} else {
			flags = append(flags, &cli.StringFlag{Name: o.flag, Usage: o.usage})
		}
	}
	return flags
}

// override applies the flags to the home's config for this run.
func override(cmd *cli.Command, h *home.Home) error {
	for _, o := range overrides {
		if !cmd.IsSet(o.flag) {
			continue
		}
		text := cmd.String(o.flag)
		if list, ok := cmd.Value(o.flag).([]string); ok {
			text = strings.Join(list, ",")
		}
		if err := h.Override(o.key, text, "--"+o.flag); err != nil {
			return err
		}
	}
	return nil
}

func runRole(ctx context.Context, cmd *cli.Command, h *home.Home, role p2p.Role, asJSON bool) (err error) {
	if err := override(cmd, h); err != nil {
		return cli.Usage(err)
	}
	if err := h.Validate(); err != nil {
		return cli.Usage(err)
	}
	if is := h.Config().Node.Role; is != role {
		return cli.WithHint(cli.Usagef("home %s belongs to %s, not %s", h.Dir(), cli.WithArticle(is), cli.WithArticle(role)), fmt.Sprintf("allegro %s run%s", is, cli.HomeArg(h.Dir())))
	}
	cli.SetupLog(h.Config().Log, cmd.Root().ErrWriter)
	closeLog, err := cli.SetupLogFile(h, cmd.Root().ErrWriter)
	if err != nil {
		return cli.Usage(err)
	}
	defer func() { err = errors.Join(err, closeLog()) }()
	defer serveSignals(ctx, cmd.Root().ErrWriter)()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go memory.Govern(ctx)
	for {
		if err = runOnce(ctx, cmd, h, asJSON); !errors.Is(err, daemon.ErrNewVoteKey) {
			return err
		}
		fmt.Fprintf(cmd.Root().ErrWriter, "allegro: %s\n", daemon.ErrNewVoteKey)
	}
}

// runOnce runs the home's peer until ctx ends or the peer stops.
func runOnce(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	d, err := cli.NewDaemon(ctx, cmd, h, false)
	if errors.Is(err, home.ErrInUse) && !errors.Is(err, home.ErrVoteKeyInUse) {
		return cli.WithCode(cli.ExitInUse, err)
	}
	if err != nil {
		return err
	}
	started := time.Now()
	ctx, stop := context.WithCancel(ctx)
	announced := make(chan struct{})
	go func() {
		defer close(announced)
		if err := announce(ctx, cmd, d, h, asJSON, started); err != nil && ctx.Err() == nil {
			fmt.Fprintf(cmd.Root().ErrWriter, "allegro: %s\n", format.Printable(err.Error()))
		}
	}()
	context.AfterFunc(ctx, func() {
		if !cmd.Bool("quiet") {
			fmt.Fprintf(cmd.Root().ErrWriter, "allegro: stopping; interrupt again to exit immediately\n")
		}
	})
	err = d.Run(ctx)
	stop()
	<-announced
	if errors.Is(err, validator.ErrCloned) {
		return cli.Usage(err) // systemd does not restart it
	}
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	return nil
}

// bannerWait is how long the banner waits for a quorum, and then for the mesh, before it reports that the peer is not
// ready.
const bannerWait = 5 * time.Second

// announce waits for the peer to connect, and then prints its status as JSON or as the banner.
func announce(ctx context.Context, cmd *cli.Command, d *daemon.Daemon, h *home.Home, asJSON bool, started time.Time) error {
	select {
	case <-d.Serving():
	case <-ctx.Done():
		return ctx.Err()
	}
	path, err := h.SocketPath()
	if err != nil {
		return err
	}
	client := api.Dial(path)
	defer client.Close()
	var self api.Self
	ready := true
	for _, what := range []string{"quorum", "mesh"} {
		ready = ready && client.Get(ctx, api.RouteWait, "", url.Values{"for": {what}, "timeout": {bannerWait.String()}}, &self) == nil
	}
	if err := client.Get(ctx, api.RouteSelf, "", nil, &self); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &self)
	}
	if !cmd.Bool("quiet") {
		var c document.Committee
		if err := client.Get(ctx, api.RouteCommittee, "", nil, &c); err != nil {
			return err
		}
		banner(cmd, h, &self, &c, ready, time.Since(started))
	}
	return nil
}

// banner prints the peer's identity, addresses and readiness.
func banner(cmd *cli.Command, h *home.Home, self *api.Self, c *document.Committee, ready bool, took time.Duration) {
	w, r := cmd.Root().ErrWriter, self.Running
	place := ""
	for _, m := range c.Members {
		if self.ValidatorKey != nil && m.Key == self.ValidatorKey.String() {
			place = fmt.Sprintf(" (you are validator %d)", m.Index)
		}
	}
	fmt.Fprintf(w, "allegro %s  %s %q   committee epoch %s, %d of %d%s\n", self.Version, self.Role, self.Name, c.Epoch, c.Threshold, c.Total, place)
	fmt.Fprintf(w, "  network   %s\n", r.Network)
	fmt.Fprintf(w, "  peer id   %s\n", self.PeerID)
	if len(self.Addresses) == 0 {
		fmt.Fprintf(w, "  not listening: this peer only dials out\n")
	}
	for i, a := range self.Addresses {
		fmt.Fprintf(w, "  %-9s %s\n", map[bool]string{true: "listening"}[i == 0], a)
	}
	if self.Account != nil {
		fmt.Fprintf(w, "  account   %s%s\n", self.Account, map[bool]string{true: "  (sponsor)"}[self.ValidatorKey != nil])
	}
	chain := "no block seen yet"
	if r.Chain.Height != nil {
		chain = fmt.Sprintf("height %s, finalized %s", *r.Chain.Height, *r.Chain.FinalizedHeight)
	}
	fmt.Fprintf(w, "  chain     %s at %s, %s\n", r.Chain.ID, r.Chain.Node, chain)
	fmt.Fprintf(w, "  home      %s\n", self.Home)
	if r.HTTP != nil {
		fmt.Fprintf(w, "  page      %s\n", *r.HTTP)
	}
	if r.APIURL != "" {
		fmt.Fprintf(w, "  api       %s\n", r.APIURL)
	}
	if r.Metrics != nil {
		fmt.Fprintf(w, "  metrics   %s\n", *r.Metrics)
	}
	state := fmt.Sprintf("%d of %d reachable, %d required", r.Ready.Weight, r.Ready.Total, r.Ready.Threshold)
	if ready {
		fmt.Fprintf(w, "  quorum    %s                        ready in %d ms\n", state, took.Milliseconds())
	} else {
		fmt.Fprintf(w, "  quorum    %s                        NOT READY\n", state)
	}
	for _, text := range cli.Problems(cmd, self) {
		fmt.Fprintf(w, "            %s\n", format.Printable(text))
	}
	fmt.Fprintf(w, "  next      allegro peers ls%[1]s · allegro top%[1]s · Ctrl-C stops, twice forces\n", cli.HomeArg(h.Dir()))
}

package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
)

func TestnetCommand() *cli.Command {
	return &cli.Command{
		Name:  "testnet",
		Usage: "run a multi-process test network on this machine",
		Description: "A testnet is a directory with a home directory for each peer, a development chain and a network file.\n" +
			"Its keys are random and its money is worthless. On an external chain (init --chain), the first up funds\n" +
			"its accounts from a development account.",
		Before: cli.UnixOnly,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "dir", Usage: "the testnet's directory `DIR`", Value: "net", Sources: cli.EnvVars("ALLEGRO_TESTNET")},
		},
		Commands: []*cli.Command{
			{
				Name: "init", Usage: "create a testnet: keys, home directories, network file and genesis",
				Flags: []cli.Flag{
					&cli.IntFlag{Name: "validators", Value: 2, Usage: "`N` validators"},
					&cli.StringFlag{Name: "clients", Value: "alice,bob,carol", Usage: "comma-separated client `NAMES`; the first gets $15, the others $5"},
					&cli.IntFlag{Name: "aggregators", Value: 1, Usage: "`N` aggregators"},
					&cli.DurationFlag{Name: "block-time", Value: 5 * time.Second, Usage: "time between blocks"},
					laneFlag(), vaultFlag(), feeFlag(),
					&cli.StringSliceFlag{Name: "chain", Usage: "settle on `CHAIN` instead of the embedded chain: tempo for a Tempo node that up starts, or the URL of a Tempo node with funded development accounts and the same --block-time; repeat it to spread the peers over several nodes"},
					tempoFlag(),
					finalityFlag(),
					&cli.DurationFlag{Name: "max-life", Value: 12 * time.Hour, Usage: "maximum lifetime of a payment, in whole seconds; also the delay before a newly chosen committee can become active"},
					&cli.DurationFlag{Name: "epoch-length", Value: 30 * 24 * time.Hour, Usage: "length of the first epoch"},
					cli.OutputFlag(),
				},
				Action: cli.WithOutput(initTestnet),
			},
			{
				Name: "up", Usage: "start all stopped processes, and wait until every peer reaches a quorum",
				Flags:  []cli.Flag{timeoutFlag(time.Minute), cli.OutputFlag()},
				Action: withTestnet(upTestnet),
			},
			{
				Name: "down", Usage: "stop all processes", Flags: []cli.Flag{timeoutFlag(time.Minute), cli.OutputFlag()},
				Action: allPeers((*processes.Net).Down),
			},
			{
				Name: "reset", Usage: "stop the testnet and recreate it with new keys, a new committee and a new chain",
				Flags: []cli.Flag{timeoutFlag(time.Minute), cli.OutputFlag()}, Action: allPeers((*processes.Net).Reset),
			},
			{
				Name: "status", Usage: "show every process: role, peer id, address, API, log and problems",
				Flags: []cli.Flag{cli.OutputFlag()}, Action: withTestnet(printTestnet),
			},
			{
				Name: "start", Usage: "start one peer, or the chain", ArgsUsage: "NAME",
				Flags:  []cli.Flag{cli.OutputFlag()},
				Action: onePeer((*processes.Net).Start),
			},
			{
				Name: "stop", Usage: "stop one peer, or the chain", ArgsUsage: "NAME",
				Flags:  []cli.Flag{cli.OutputFlag()},
				Action: onePeer((*processes.Net).Stop),
			},
			{
				Name: "logs", Usage: "print the log of a peer, or of the chain", ArgsUsage: "NAME",
				Action: logsTestnet,
			},
			{
				Name: "exec", Usage: "run an allegro command in a peer's home directory", ArgsUsage: "NAME -- COMMAND…",
				Description:  "allegro testnet exec alice -- pay --to bob --amount 10",
				OnUsageError: execUsage, Action: execTestnet,
			},
		},
	}
}

// executable returns the path of this program, which a testnet runs for its peers.
func executable() (string, error) {
	program, err := os.Executable()
	if err != nil {
		return "", cli.Fail(cli.ExitInternal, "finding this program: %w", err)
	}
	return program, nil
}

// withTestnet opens the testnet in --dir for an action.
func withTestnet(action func(ctx context.Context, cmd *cli.Command, n *processes.Net, asJSON bool) error) cli.ActionFunc {
	return cli.WithOutput(func(ctx context.Context, cmd *cli.Command, asJSON bool) error {
		n, err := openTestnet(cmd)
		if err != nil {
			return err
		}
		return action(ctx, cmd, n, asJSON)
	})
}

func openTestnet(cmd *cli.Command) (*processes.Net, error) {
	program, err := executable()
	if err != nil {
		return nil, err
	}
	n, err := processes.Open(cmd.String("dir"), program)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return n, nil
}

// testnetError adds an exit code to an error. If a command inside the testnet failed, its exit code is used.
func testnetError(err error) error {
	var command *processes.CommandError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &command) && command.Code > 0:
		return cli.WithCode(command.Code, err)
	}
	return cli.Fail(cli.ExitInternal, "%w", err)
}

func initTestnet(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	program, err := executable()
	if err != nil {
		return err
	}
	finality, err := finalityOf(cmd)
	if err != nil {
		return err
	}
	lane, err := laneOf(cmd)
	if err != nil {
		return err
	}
	spec := processes.Spec{
		Validators: cmd.Int("validators"), Aggregators: cmd.Int("aggregators"), Lane: lane,
		BlockTime: cmd.Duration("block-time"), EpochLength: cmd.Duration("epoch-length"), MaxLife: cmd.Duration("max-life"),
		ChainURLs: cmd.StringSlice("chain"), Finality: finality, Fee: cmd.Bool("fee"),
	}
	if chain, err := chainToStart(cmd, chainTempo); err != nil {
		return err
	} else if chain != "" {
		if spec.Tempo, err = tempoProgram(cmd); err != nil {
			return err
		}
		spec.ChainURLs = nil
	}
	for i, name := range strings.FieldsFunc(cmd.String("clients"), func(r rune) bool { return r == ',' || r == ' ' }) {
		account := testnet.Account{Name: name, Balance: 5 * testnet.Dollar}
		if i == 0 {
			account.Balance = 15 * testnet.Dollar
		}
		spec.Clients = append(spec.Clients, account)
	}
	if err := spec.Validate(); err != nil {
		return cli.Usage(err)
	}
	if err := compareBlockTime(ctx, cmd, &spec); err != nil {
		return err
	}
	n, err := processes.Init(ctx, cmd.String("dir"), program, spec)
	if err != nil {
		return cli.Usage(err)
	}
	if asJSON {
		return printTestnet(ctx, cmd, n, true)
	}
	fmt.Fprintf(cmd.Root().Writer, "testnet in %s: %s\n  next  allegro testnet%s up\n", n.Dir(), strings.Join(n.Names(), ", "), dirArg(cmd))
	return nil
}

// compareBlockTime prints a note if an external chain's block time differs from --block-time.
func compareBlockTime(ctx context.Context, cmd *cli.Command, spec *processes.Spec) error {
	if len(spec.ChainURLs) == 0 {
		return nil
	}
	nodes, err := testnet.DialNodes(ctx, spec.ChainURLs)
	if err != nil {
		return cli.Usage(err)
	}
	defer nodes.Close()
	found, err := nodes.JudgeBlockTime(ctx, spec.BlockTime)
	if err != nil {
		return cli.Usage(err)
	}
	if found.Severity != health.OK {
		cli.Note(cmd, "%s: recreate the testnet with the chain's --block-time", found.Text)
	}
	return nil
}

// dirArg returns the --dir flag for a suggested command, or "" if none is needed.
func dirArg(cmd *cli.Command) string {
	if !cmd.IsSet("dir") {
		return ""
	}
	return " --dir " + shell.Word(cmd.String("dir"))
}

func upTestnet(ctx context.Context, cmd *cli.Command, n *processes.Net, asJSON bool) error {
	if err := n.Up(ctx, cmd.Duration("timeout")); err != nil {
		return cli.WithHint(testnetError(err), fmt.Sprintf("allegro testnet%s status shows each peer's problems, and allegro testnet logs NAME shows its log", dirArg(cmd)))
	}
	return printTestnet(ctx, cmd, n, asJSON)
}

// allPeers returns the action that applies do to the testnet within --timeout. With -o json it prints the status.
func allPeers(do func(*processes.Net, context.Context) error) cli.ActionFunc {
	return withTestnet(func(ctx context.Context, cmd *cli.Command, n *processes.Net, asJSON bool) error {
		limited, cancel := context.WithTimeout(ctx, cmd.Duration("timeout"))
		defer cancel()
		if err := do(n, limited); err != nil || !asJSON {
			return testnetError(err)
		}
		return printTestnet(ctx, cmd, n, true)
	})
}

// onePeer returns the action that applies do to the peer named by the argument. With -o json it prints the status.
func onePeer(do func(*processes.Net, context.Context, string) error) cli.ActionFunc {
	return withTestnet(func(ctx context.Context, cmd *cli.Command, n *processes.Net, asJSON bool) error {
		name, err := cli.OneArg(cmd, "NAME")
		if err != nil {
			return err
		}
		if _, err := n.Log(name); err != nil {
			return cli.Usage(err)
		}
		if err := do(n, ctx, name); err != nil || !asJSON {
			return testnetError(err)
		}
		return printTestnet(ctx, cmd, n, true)
	})
}

func logsTestnet(_ context.Context, cmd *cli.Command) error {
	name, err := cli.OneArg(cmd, "NAME")
	if err != nil {
		return err
	}
	n, err := openTestnet(cmd)
	if err != nil {
		return err
	}
	path, err := n.Log(name)
	if err != nil {
		return cli.Usage(err)
	}
	file, err := os.Open(path)
	if err != nil {
		return cli.Usagef("%s has not run yet: %w", name, err)
	}
	defer file.Close()
	if _, err := io.Copy(cmd.Root().Writer, file); err != nil {
		return cli.Fail(cli.ExitInternal, "reading the log: %w", err)
	}
	return nil
}

// execUsage handles usage errors of exec. An unknown flag most likely belongs to COMMAND.
func execUsage(_ context.Context, cmd *cli.Command, err error, _ bool) error {
	hint := "put -- before the command: allegro testnet exec alice -- pay --to bob --amount 10; %s --help lists the flags of exec"
	return cli.WithHint(cli.Usage(err), fmt.Sprintf(hint, cmd.FullName()))
}

// needBlocks lists the commands that would wait forever on a peer that has seen no block.
var needBlocks = []string{"pay", "balance", "bench"}

func execTestnet(ctx context.Context, cmd *cli.Command) error {
	args := cmd.Args().Slice()
	if len(args) < 2 {
		return cli.WithHint(cli.Usagef("testnet exec requires a NAME and a command"), "allegro testnet exec alice -- balance")
	}
	n, err := openTestnet(cmd)
	if err != nil {
		return err
	}
	name, words := args[0], args[1:]
	if words[0] == "--" {
		words = words[1:]
	}
	home, err := n.Home(name)
	if err != nil {
		return cli.Usage(err)
	}
	program, err := executable()
	if err != nil {
		return err
	}
	if n.Stopped() {
		up := fmt.Sprintf("allegro testnet%s up starts it", dirArg(cmd))
		if _, down := n.PID(name); down != nil && slices.Contains(needBlocks, words[0]) {
			return cli.WithHint(cli.Fail(cli.ExitUnreachable, "this testnet is not running"), up)
		}
		cli.Note(cmd, "this testnet is not running: %s", up)
	}
	child := exec.CommandContext(ctx, program, words...)
	child.Env = append(os.Environ(), "ALLEGRO_HOME="+home)
	child.Stdin, child.Stdout, child.Stderr = cmd.Root().Reader, cli.RawStdout(cmd.Root().Writer), cmd.Root().ErrWriter
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) }
	var exit *exec.ExitError
	if err := child.Run(); errors.As(err, &exit) {
		return cli.WithCode(exitCodeOf(exit), cli.ErrReported)
	} else if err != nil {
		return cli.Fail(cli.ExitInternal, "running allegro %s: %w", strings.Join(words, " "), err)
	}
	return nil
}

// exitCodeOf returns a command's exit code, or 128 plus the signal number, as a shell does.
func exitCodeOf(exit *exec.ExitError) int {
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return exit.ExitCode()
}

// testnetDocument is the status of a testnet in JSON.
type testnetDocument struct {
	Schema    string          `json:"schema"`
	Dir       string          `json:"dir"`
	Processes []processes.Row `json:"processes"`
}

func printTestnet(ctx context.Context, cmd *cli.Command, n *processes.Net, asJSON bool) error {
	rows, err := n.Status(ctx)
	if err != nil {
		return testnetError(err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, testnetDocument{"allegro.testnet/v1", n.Dir(), rows})
	}
	var table bytes.Buffer
	fmt.Fprintf(&table, "testnet in %s (API and LOG are relative to it)\n", n.Dir())
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	within := func(path string) string {
		if rel, err := filepath.Rel(n.Dir(), path); err == nil && filepath.IsLocal(rel) {
			return rel
		}
		return path
	}
	fmt.Fprintf(t, "NAME\tROLE\tPID\tHEIGHT\tQUORUM\tADDRESS\tPEER ID\tAPI\tLOG\n")
	for _, r := range rows {
		pid := "–"
		if r.PID != nil {
			pid = fmt.Sprint(*r.PID)
		} else if !r.Running {
			pid = "down"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", r.Name, r.Role, pid, format.Or(r.Height, "–"), format.Or(r.Quorum, "–"), format.Or(r.Address, "–"), format.Or(r.PeerID, "–"), within(format.Or(r.API, "–")), within(r.Log))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, r := range rows {
		if r.HTTP != nil {
			fmt.Fprintf(&table, "page of %s: %s\n", r.Name, *r.HTTP)
		}
	}
	for _, r := range rows {
		for _, problem := range r.Problem {
			fmt.Fprintf(&table, "  %s: %s\n", r.Name, format.Printable(problem))
		}
	}
	_, err = table.WriteTo(cmd.Root().Writer)
	return err
}

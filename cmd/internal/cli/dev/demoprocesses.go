package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
)

// demoEpoch is how long the committee of a demo is in office.
const demoEpoch = 24 * time.Hour

// demoOfProcesses plays the scene on a testnet of processes, which it stops and, unless
// it has a home, deletes.
func demoOfProcesses(ctx context.Context, cmd *cli.Command, cfg testnet.Config, printer *demoPrinter, asJSON bool) (err error) {
	program, err := os.Executable()
	if err != nil {
		return cli.Fail(cli.ExitInternal, "finding this program: %w", err)
	}
	spec := processes.Spec{
		Validators: cfg.Validators, Clients: cfg.Clients, Aggregators: cfg.Aggregators, Lane: cfg.Lane, BlockTime: cfg.BlockTime, EpochLength: demoEpoch,
		ChainURLs: cfg.ChainURLs, Finality: cfg.Finality, Fee: cmd.Bool("fee"),
	}
	if err := spec.Validate(); err != nil {
		return cli.Usage(err)
	}
	printer.header(cmd.String("home"))
	started := time.Now()
	net, err := processes.Init(ctx, cfg.Dir, program, spec)
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	defer func() {
		// Also when this was interrupted: nothing may stay behind.
		if derr := net.Down(context.WithoutCancel(ctx)); derr != nil {
			err = errors.Join(err, cli.Fail(cli.ExitInternal, "stopping: %w", derr))
		}
	}()
	if err := net.Up(ctx, demoStartTimeout); err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	file, err := net.File()
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	rules, err := file.Rules()
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	committee := rules.Committees()[0]
	printer.ready(committee, time.Since(started))
	if !cmd.Bool("once") {
		pages, err := net.Pages(ctx)
		if err != nil {
			return cli.Fail(cli.ExitInternal, "%w", err)
		}
		printer.pages(ctx, cmd, pages)
	}
	printer.waiting()
	result, err := net.Play(ctx, cfg.Dir, printer.event)
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	printer.verdict(result)
	if home := cmd.String("home"); home != "" {
		printer.kept(home, result)
	}
	if asJSON {
		if err := cli.WriteJSON(cmd.Root().Writer, newDemoDocument(file, committee, result)); err != nil {
			return cli.Fail(cli.ExitInternal, "writing the result: %w", err)
		}
	}
	if !cmd.Bool("once") {
		printer.runningProcesses(net)
		<-ctx.Done()
		return nil
	}
	return demoExit(result)
}

func (p *demoPrinter) runningProcesses(net *processes.Net) {
	clients, paying := p.cfg.Clients, 0
	if p.cfg.TakeBack {
		fmt.Fprintf(p.out, "\n  %s has a pending exit and can no longer pay.\n", title(clients[0].Name))
		paying = 1
	}
	fmt.Fprintf(p.out, "\n  The network keeps running until Ctrl-C. In another terminal:\n")
	payer, payee := shell.Word(clients[paying].Name), shell.Word(clients[(paying+1)%len(clients)].Name)
	for _, command := range []string{"status", "exec " + payer + " -- top", "exec " + payer + " -- balance", "exec " + payer + " -- pay --to " + payee + " --amount 1"} {
		fmt.Fprintf(p.out, "    allegro testnet --dir %s %s\n", shell.Word(net.Dir()), command)
	}
}

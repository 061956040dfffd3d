package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/processes"
)

// multiProcess is a network in which each peer and the chain run as separate processes.
type multiProcess struct {
	*run
	net *processes.Net
}

func (r *run) startProcesses(ctx context.Context) (network, error) {
	cfg := &r.cfg
	spec := processes.Spec{
		Validators: cfg.Validators, Clients: cfg.Clients, Aggregators: cfg.Aggregators, Lane: cfg.Lane, BlockTime: cfg.BlockTime,
		EpochLength: 24 * time.Hour, ChainURLs: cfg.ChainURLs, Finality: cfg.Finality, Fee: r.Fee,
	}
	if err := spec.Validate(); err != nil {
		return nil, OptionError{err}
	}
	net, err := processes.Init(ctx, cfg.Dir, r.Program, spec)
	if err != nil {
		return nil, err
	}
	r.onExit(func() error { return net.Down(context.WithoutCancel(ctx)) }) // also after an interrupt
	return &multiProcess{r, net}, nil
}

func (n *multiProcess) waitReady(ctx context.Context) (*netfile.File, *fastpay.Committee, error) {
	if err := n.net.Up(ctx, startTimeout); err != nil {
		return nil, nil, err
	}
	file, err := n.net.File()
	if err != nil {
		return nil, nil, err
	}
	rules, err := file.Rules()
	if err != nil {
		return nil, nil, err
	}
	return file, rules.Committees()[0], nil
}

func (n *multiProcess) pages(ctx context.Context) (map[string]string, error) { return n.net.Pages(ctx) }

func (n *multiProcess) play(ctx context.Context) (*testnet.Result, error) {
	return n.net.Play(ctx, n.cfg.Dir, n.printEvent)
}

func (n *multiProcess) idle(context.Context) {
	clients, paying := n.cfg.Clients, 0
	if n.cfg.TakeBack {
		fmt.Fprintf(n.Out, "\n  %s has a pending exit and can no longer pay.\n", title(clients[0].Name))
		paying = 1
	}
	fmt.Fprintf(n.Out, "\n  The network keeps running until Ctrl-C. In another terminal:\n")
	payer, payee := shell.Word(clients[paying].Name), shell.Word(clients[(paying+1)%len(clients)].Name)
	for _, command := range []string{"status", "exec " + payer + " -- top", "exec " + payer + " -- balance", "exec " + payer + " -- pay --to " + payee + " --amount 1"} {
		fmt.Fprintf(n.Out, "    allegro testnet --dir %s %s\n", shell.Word(n.net.Dir()), command)
	}
}

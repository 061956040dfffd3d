package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/cmd/internal/otlp"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// pagePort is the first port to try for the page.
const pagePort = 8080

// inProcess is a network whose peers run in this process.
type inProcess struct {
	*run
	net     *testnet.Network
	metrics map[string]string // URLs by peer name
}

func (r *run) startInProcess(ctx context.Context) (network, error) {
	r.cfg.Tracer = func(name string, role p2p.Role) (*tracing.Tracer, error) {
		export, err := otlp.Open(context.Background(), otlp.Peer{Name: name, Role: string(role), Version: r.Version})
		r.onExit(func() error {
			export.Close()
			return nil
		})
		return export.Tracer(), err
	}
	net, err := testnet.Start(ctx, r.cfg)
	if errors.Is(err, validator.ErrNoSubBlocks) || errors.Is(err, testnet.ErrNoNode) {
		return nil, optionErrorf("--lane %s: %w", r.Lane, err)
	}
	if err != nil {
		return nil, err
	}
	r.onExit(net.Close)
	metrics, stop, err := net.ServeMetrics()
	if err != nil {
		return nil, err
	}
	r.onExit(stop)
	return &inProcess{r, net, metrics}, nil
}

func (n *inProcess) waitReady(ctx context.Context) (*netfile.File, *fastpay.Committee, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := n.net.WaitReady(ctx); err != nil {
		return nil, nil, fmt.Errorf("the peers were not ready within %s: %w", startTimeout, err)
	}
	return n.net.File(), n.net.Committee(), nil
}

func (n *inProcess) pages(ctx context.Context) (map[string]string, error) {
	pages, stop, err := n.net.ServePages(ctx, pagePort)
	if err == nil {
		n.onExit(stop)
	}
	return pages, err
}

func (n *inProcess) play(ctx context.Context) (*testnet.Result, error) {
	result, err := n.net.Play(ctx, n.printEvent)
	if err == nil && n.Home != "" {
		err = n.save(result)
	}
	return result, err
}

// save writes the network file, and the QCs that the last client holds.
func (n *inProcess) save(result *testnet.Result) error {
	data, err := n.net.File().Encode()
	if err == nil {
		err = os.WriteFile(filepath.Join(n.Home, networkFileName), data, 0o644)
	}
	if err != nil {
		return fmt.Errorf("writing the network file: %w", err)
	}
	clients := n.net.Clients()
	for _, hop := range result.Hops {
		qc, err := clients[len(clients)-1].Client.QC(hop.ID)
		if err != nil {
			continue // not certified, which the verdict reports
		}
		data, err := json.MarshalIndent(qc.File(), "", "  ")
		if err == nil {
			err = os.WriteFile(n.qcPath(hop), append(data, '\n'), 0o644)
		}
		if err != nil {
			return fmt.Errorf("writing the QC of %s: %w", hop.Name, err)
		}
	}
	return nil
}

func (n *inProcess) idle(ctx context.Context) {
	if err := n.net.Rewind(ctx); err != nil && ctx.Err() == nil {
		fmt.Fprintf(n.Warnings, "allegro: could not prepare the replay yet: %v\n", err) // a replay retries
	}
	if n.cfg.TakeBack {
		fmt.Fprintf(n.Out, "\n  An account with a pending exit cannot pay, so the demo gives %s a new one with the same balance.\n", title(n.cfg.Clients[0].Name))
	}
	fmt.Fprintf(n.Out, "\n  The money is returned after each scene, so that the page can replay it.\n")
	fmt.Fprintf(n.Out, "  The network keeps running. Metrics of each peer:\n")
	for _, peer := range n.net.Peers {
		fmt.Fprintf(n.Out, "    allegro metrics %s   # %s %s\n", n.metrics[peer.Name], peer.Role, peer.Name)
	}
	fmt.Fprintf(n.Out, "  Ctrl-C stops it.\n")
}

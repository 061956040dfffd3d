// Package demo implements allegro demo. It starts a network on this machine, plays the scene of package testnet on it,
// and narrates the payments as they happen.
package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	// startTimeout limits how long the peers may take to connect.
	startTimeout = time.Minute
	// networkFileName is the network file in [Options.Home].
	networkFileName = "network.toml"
)

// Options configures [Run]. The fields correspond to the flags of allegro demo.
type Options struct {
	Validators int
	Hops       int // number of chained payments
	BlockTime  time.Duration
	Lane       netfile.Lane
	Finality   netfile.Finality
	Fee        bool     // charge the default fee of a real network
	ChainURLs  []string // nodes of an external chain; empty for the embedded chain
	// StartChain, if set, starts a node that replaces ChainURLs. With byTip the node must order transactions by their
	// tip, as a real node does.
	StartChain func(ctx context.Context, byTip bool) (ChainNode, error)
	Program    string // if set, each peer runs as a process of this allegro program
	Home       string // a missing or empty directory for the network's files; "" for a temporary one
	Once       bool   // return after the verdict, instead of serving the page until the context ends
	Open       bool   // open the page in a browser
	Version    string

	Out, Warnings io.Writer
	Report        func(*Document) error // if set, receives the result as soon as the scene ends
}

// ChainNode is a running chain node.
type ChainNode interface {
	URL() string
	Stop() error
}

// OptionError reports invalid [Options]. Its text names the flag.
type OptionError struct{ error }

func optionErrorf(format string, args ...any) error { return OptionError{fmt.Errorf(format, args...)} }

// lanes holds the properties of the demo that depend on the kind of lane.
var lanes = map[netfile.Lane]struct {
	takeBack, oneHome bool
	header            string
}{
	netfile.VaultLane: {takeBack: true, header: "  vault     the money is in a contract, and only certified payments can move it\n"},
	// Payments with the same home validator settle in order in one sub-block. With different homes, each would need
	// a block of its own.
	netfile.SubBlockLane: {oneHome: true, header: "  lane      subblock (historical: Tempo removed it in hardfork T4)\n"},
}

// network is a started network, either in this process or of separate processes.
type network interface {
	// waitReady waits until all peers are connected.
	waitReady(ctx context.Context) (*netfile.File, *fastpay.Committee, error)
	// pages returns the URL of each aggregator's page.
	pages(ctx context.Context) (map[string]string, error)
	// play plays the scene. Afterwards Home, if set, contains the network file and the QC files.
	play(ctx context.Context) (*testnet.Result, error)
	// idle prepares the network for use after the scene, and prints how to use it.
	idle(ctx context.Context)
}

// run is the state of one call to Run.
type run struct {
	Options
	cfg      testnet.Config
	sceneAt  time.Time // when the scene started
	cleanups []func() error
}

// Run plays the demo and returns its result. It stops everything that it has started before it returns.
func Run(ctx context.Context, o Options) (_ *testnet.Result, err error) {
	r := &run{Options: o}
	defer func() {
		for _, cleanup := range slices.Backward(r.cleanups) {
			if cerr := cleanup(); cerr != nil {
				err = errors.Join(err, fmt.Errorf("stopping: %w", cerr))
			}
		}
	}()
	if err := r.configure(); err != nil {
		return nil, err
	}
	if o.StartChain != nil {
		node, err := o.StartChain(ctx, r.cfg.TakeBack)
		if err != nil {
			return nil, err
		}
		r.onExit(func() error {
			_ = node.Stop() // its exit status says nothing about the demo
			return nil
		})
		r.cfg.ChainURLs = []string{node.URL()}
	}
	return r.play(ctx)
}

func (r *run) onExit(cleanup func() error) { r.cleanups = append(r.cleanups, cleanup) }

// configure derives the network's configuration from the options, and creates its directory.
func (r *run) configure() (err error) {
	r.cfg = testnet.DefaultConfig()
	cfg := &r.cfg
	cfg.Validators, cfg.BlockTime, cfg.Lane, cfg.Finality, cfg.Version = r.Validators, r.BlockTime, r.Lane, r.Finality, r.Version
	cfg.TakeBack, cfg.OneHome, cfg.Faucet = lanes[r.Lane].takeBack, lanes[r.Lane].oneHome, !r.Once
	if r.Fee {
		if cfg.Fees = netfile.DefaultFees(r.Lane); cfg.Fees.IsZero() {
			return optionErrorf("--fee requires --lane %s or %s", netfile.PaymentLane, netfile.VaultLane)
		}
	}
	if len(r.ChainURLs) > 0 {
		cfg.ChainURLs, cfg.Salt = r.ChainURLs, rand.Text()
	}
	if r.Hops < 1 || r.Hops > fastpay.MaxDepth {
		return optionErrorf("--hops %d: must be between 1 and %d", r.Hops, fastpay.MaxDepth)
	}
	cfg.Clients = testnet.SceneAccounts(r.Hops)
	if cfg.Dir, err = r.createDir(); err != nil {
		return err
	}
	if err := cfg.Validate(); err != nil {
		return OptionError{err}
	}
	return nil
}

func (r *run) createDir() (string, error) {
	if r.Home == "" {
		dir, err := os.MkdirTemp("", "allegro-demo-")
		if err != nil {
			return "", fmt.Errorf("creating a directory for the peers: %w", err)
		}
		r.onExit(func() error { return os.RemoveAll(dir) })
		return dir, nil
	}
	if err := home.MakeFolder(r.Home); err != nil {
		return "", optionErrorf("--home: %w", err)
	}
	if entries, err := os.ReadDir(r.Home); err != nil {
		return "", optionErrorf("--home: %w", err)
	} else if len(entries) > 0 {
		return "", optionErrorf("--home %s is not empty: the demo starts a new chain, so choose a new directory", r.Home)
	}
	r.onExit(func() error { return home.InheritAll(r.Home) }) // root may have written to another user's directory
	return r.Home, nil
}

func (r *run) play(ctx context.Context) (*testnet.Result, error) {
	start, started := r.startInProcess, time.Now()
	if r.Program != "" {
		start = r.startProcesses
	}
	n, err := start(ctx)
	if err != nil {
		return nil, err
	}
	r.printHeader()
	file, committee, err := n.waitReady(ctx)
	if err != nil {
		return nil, err
	}
	r.printReady(committee, time.Since(started))
	if !r.Once {
		pages, err := n.pages(ctx)
		if err != nil {
			return nil, err
		}
		r.showPages(ctx, pages)
	}
	fmt.Fprintf(r.Out, "  waiting for the next block, to start right after it …\n")
	result, err := n.play(ctx)
	if err != nil {
		return nil, err
	}
	r.printVerdict(result)
	if r.Home != "" {
		r.printChecks(result)
	}
	if r.Report != nil {
		if err := r.Report(newDocument(file, committee, result)); err != nil {
			return nil, fmt.Errorf("writing the result: %w", err)
		}
	}
	if !r.Once {
		n.idle(ctx)
		<-ctx.Done()
	}
	return result, nil
}

// qcPath returns the path of a payment's QC file.
func (r *run) qcPath(hop *testnet.Hop) string { return filepath.Join(r.Home, "qc-"+hop.Name+".json") }

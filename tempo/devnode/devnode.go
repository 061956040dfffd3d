// Package devnode starts Tempo's own node, the program that public networks run, as a single-node development chain.
//
// The program is not part of this module and is in no package registry: download it from Tempo's releases or build it
// from source. [Find] locates it. Its development chain has chain id 1337, activates all of the program's hardforks at
// genesis, and funds ten accounts whose keys are public.
package devnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/internal/program"
)

// ChainID is the id of the development chain.
const ChainID = 1337

// environment is the environment variable that holds the program's path.
const environment = "ALLEGRO_TEMPO"

// ErrNotFound means that the program is not installed. Its text explains how to install it.
var ErrNotFound = errors.New("the Tempo node was not found: install tempo from Tempo's releases, or set its path in " + environment)

// Find returns the path of the program: ALLEGRO_TEMPO if that is set, or else tempo in PATH. It returns ErrNotFound, or
// another error if ALLEGRO_TEMPO is not an executable.
func Find() (string, error) {
	if path, set, err := program.FromEnv(environment); set {
		return path, err
	}
	if path, err := exec.LookPath("tempo"); err == nil {
		return path, nil
	}
	return "", ErrNotFound
}

const (
	// startLimit is how long the node may take to respond. It creates its database first.
	startLimit = time.Minute
	// startPoll is the polling interval during startup.
	startPoll = 100 * time.Millisecond
)

// Options configures the chain.
type Options struct {
	// Path is the path of the program. If it is empty, [Find] is used.
	Path string

	// Listen is the HOST:PORT for JSON-RPC over HTTP and WebSocket. Empty selects a free loopback port.
	Listen string

	// BlockTime is the interval between blocks. A block becomes final when the next one is produced.
	BlockTime time.Duration

	// Dir is the data directory, from which the chain can be resumed later. Empty selects a temporary directory that
	// Stop deletes.
	Dir string

	// Output receives the node's output; nil discards it. Only one goroutine writes to it.
	Output io.Writer
}

// args returns the command line. All listeners but the one that Listen names are on loopback, and the node contacts no
// other host. ports are two free ports for services that Allegro does not use.
func (o *Options) args(ports []string) ([]string, error) {
	host, port, err := net.SplitHostPort(o.Listen)
	if err != nil {
		return nil, fmt.Errorf("invalid listen address for Tempo's node: %w", err)
	}
	return []string{
		"node", "--dev", "--dev.block-time", o.BlockTime.String(), "--dev.finality-depth", "1", "--datadir", o.Dir,
		"--engine.cross-block-cache-size", "16", // the default of 4 GB makes blocks take seconds on small machines
		"--log.file.max-files", "0", // otherwise it writes logs to the user's cache folder
		"--addr", "127.0.0.1", "--port", ports[0], "--disable-discovery", "--nat", "none", "--no-persist-peers", "--tempo.bootnodes-endpoint", "none",
		"--ipcdisable", "--authrpc.addr", "127.0.0.1", "--authrpc.port", ports[1],
		"--http", "--http.addr", host, "--http.port", port, "--ws", "--ws.addr", host, "--ws.port", port,
	}, nil
}

// freePorts returns loopback ports that are currently free.
func freePorts(count int) (ports []string, err error) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("finding a free port: %w", err)
		}
		defer listener.Close() // keep all open, so that no port is returned twice
		ports = append(ports, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port))
	}
	return ports, nil
}

// Process is a running node. Its methods are safe for concurrent use.
type Process struct {
	url     string
	process *program.Process
	remove  string // a temporary directory to delete, or empty
}

// Start starts a node and returns once it responds. The node stops when ctx ends or [Process.Stop] is called, and Stop
// must be called in either case. The error is that of [Find], or quotes the program's output if it exited immediately.
func Start(ctx context.Context, opts Options) (_ *Process, err error) {
	if opts.Path == "" {
		if opts.Path, err = Find(); err != nil {
			return nil, err
		}
	}
	ports, err := freePorts(3)
	if err != nil {
		return nil, err
	}
	if opts.Listen == "" {
		opts.Listen = net.JoinHostPort("127.0.0.1", ports[0])
	}
	// The JSON-RPC port is not bound yet, so it can be among the free ones even if the caller chose it.
	ports = slices.DeleteFunc(ports, func(port string) bool { return strings.HasSuffix(opts.Listen, ":"+port) })
	p := &Process{url: "http://" + opts.Listen}
	if opts.Dir == "" {
		if opts.Dir, err = os.MkdirTemp("", "allegro-tempo-"); err != nil {
			return nil, fmt.Errorf("creating a data directory for Tempo's node: %w", err)
		}
		p.remove = opts.Dir
	}
	defer func() {
		if err != nil && p.remove != "" {
			err = errors.Join(err, os.RemoveAll(p.remove))
		}
	}()
	args, err := opts.args(ports)
	if err != nil {
		return nil, err
	}
	if p.process, err = program.Start(ctx, "Tempo's node", opts.Path, args, opts.Output); err != nil {
		return nil, err
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	ready := make(chan string, 1)
	go func() {
		if waitReady(asking, p.url) {
			ready <- p.url
		}
	}()
	if _, err = p.process.Await(ctx, ready, startLimit); err != nil {
		return nil, err
	}
	return p, nil
}

// waitReady polls a node until it responds. It returns false if ctx ends first.
func waitReady(ctx context.Context, url string) bool {
	for {
		if client, err := rpc.DialContext(ctx, url); err == nil {
			var id hexutil.Uint64
			err = client.CallContext(ctx, &id, "eth_chainId")
			client.Close()
			if err == nil {
				return true
			}
		}
		if wake.Sleep(ctx, startPoll) != nil {
			return false
		}
	}
}

// URL returns the HTTP URL of the JSON-RPC endpoint, which also accepts WebSocket.
func (p *Process) URL() string { return p.url }

// Done returns a channel that is closed when the process has exited for any reason.
func (p *Process) Done() <-chan struct{} { return p.process.Done() }

// Stop stops the process and waits for it to exit. If it had already exited unexpectedly, the error quotes its output.
func (p *Process) Stop() error {
	err := p.process.Stop()
	if p.remove != "" {
		err = errors.Join(err, os.RemoveAll(p.remove))
	}
	return err
}

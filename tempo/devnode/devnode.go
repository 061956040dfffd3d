// Package devnode starts Tempo's own node as a chain for development: the program that public networks
// run, alone on this machine.
//
// The program is no part of this module and in no package registry: it comes from Tempo's releases, or is
// built from its sources. [Find] says how it is found. Its development chain has the chain id 1337, every hardfork
// that the program knows from the first block on, and ten accounts with money whose keys everybody has.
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

// ChainID is that of the development chain.
const ChainID = 1337

// environment names the variable that names the program.
const environment = "ALLEGRO_TEMPO"

// ErrNotFound tells that there is no program, and how to get one.
var ErrNotFound = errors.New("the Tempo node was not found: install tempo from Tempo's releases, or set its path in " + environment)

// Find returns the path of the program: the one that ALLEGRO_TEMPO names, else tempo in PATH. The error is
// ErrNotFound, or tells that ALLEGRO_TEMPO names no program.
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
	// startLimit is how long the node may take until it answers: it makes its database first.
	startLimit = time.Minute
	// startPoll is how often it is asked meanwhile.
	startPoll = 100 * time.Millisecond
)

// Options says what chain to start.
type Options struct {
	// Path is the program; empty means the one that [Find] finds.
	Path string

	// Listen is the HOST:PORT of the JSON-RPC over HTTP and WebSocket; empty means a free port of loopback.
	Listen string

	// BlockTime is the time from one block to the next. Each is final when the next one is there.
	BlockTime time.Duration

	// Dir keeps the chain: with the same folder it goes on later. Empty means a folder that is
	// deleted when the node has ended.
	Dir string

	// Output receives what the node prints; nil discards it. Only one goroutine writes to it.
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
		"--engine.cross-block-cache-size", "16", // its 4 GB slow small machines to a block in seconds
		"--log.file.max-files", "0", // otherwise it writes logs to the user's cache folder
		"--addr", "127.0.0.1", "--port", ports[0], "--disable-discovery", "--nat", "none", "--no-persist-peers", "--tempo.bootnodes-endpoint", "none",
		"--ipcdisable", "--authrpc.addr", "127.0.0.1", "--authrpc.port", ports[1],
		"--http", "--http.addr", host, "--http.port", port, "--ws", "--ws.addr", host, "--ws.port", port,
	}, nil
}

// freePorts returns ports of loopback that are free now.
func freePorts(count int) (ports []string, err error) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("finding a free port: %w", err)
		}
		defer listener.Close() // all at once, so that none is found twice
		ports = append(ports, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port))
	}
	return ports, nil
}

// Process is a running node. Its methods are safe for concurrent use.
type Process struct {
	url     string
	process *program.Process
	remove  string // a folder to delete; empty for none
}

// Start starts a node and returns when it answers. It ends with ctx or by [Process.Stop], and Stop must be
// called in any case. The error is that of [Find], or quotes what the program said if it ended at once.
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

// answers asks a node until it answers; false after the end of ctx.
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

// URL returns the address of the chain's JSON-RPC over HTTP. WebSocket is at the same place.
func (p *Process) URL() string { return p.url }

// Done is closed when the process has ended, asked to or not.
func (p *Process) Done() <-chan struct{} { return p.process.Done() }

// Stop ends the process, if it still runs, and returns when it has ended. The error tells that it had ended
// before, unasked, and quotes what it said.
func (p *Process) Stop() error {
	err := p.process.Stop()
	if p.remove != "" {
		err = errors.Join(err, os.RemoveAll(p.remove))
	}
	return err
}

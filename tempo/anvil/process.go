package anvil

import (
	"bytes"
	"context"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/tempo/internal/program"
)

// startLimit is how long anvil may take to start listening. It normally needs 0.1 s; the rest allows for a loaded
// machine.
const startLimit = 30 * time.Second

// Options configures the chain. The zero value selects hardfork T0, free transactions in order of arrival, finality two
// blocks behind the latest, and one block for each call of evm_mine.
type Options struct {
	// Path is the path of the program. If it is empty, [Find] is used.
	Path string

	// Port is the loopback port to listen on. 0 selects a free port.
	Port uint16

	// Hardfork is one of "t0" to "t4"; empty means anvil's default, T0.
	Hardfork string

	// BlockTime is the interval between blocks. If it is 0, only evm_mine produces blocks.
	BlockTime time.Duration

	// GenesisTime is the time of block 0, in whole seconds; zero means now.
	GenesisTime time.Time

	// OwnFees keeps anvil's default fees and ordering: a base fee that adjusts like Ethereum's, and blocks sorted by
	// each transaction's maximum fee.
	OwnFees bool

	// OwnFinality keeps anvil's default finality: the finalized block is block 0 until there are 65 blocks, and then 64
	// blocks behind the latest. Until then, reads at the finalized block see no payments.
	OwnFinality bool

	// Accounts is the number of funded accounts of the public mnemonic; 0 means anvil's default of ten. Deriving their
	// keys takes half of anvil's startup time.
	Accounts int

	// Output receives anvil's output, which includes every request; nil discards it. Only one goroutine writes to it.
	Output io.Writer
}

func (o Options) args() []string {
	args := []string{"--network", "tempo", "--host", "127.0.0.1", "--port", strconv.Itoa(int(o.Port))}
	if o.BlockTime > 0 {
		args = append(args, "--block-time", strconv.FormatFloat(o.BlockTime.Seconds(), 'f', -1, 64))
	} else {
		args = append(args, "--no-mining")
	}
	if o.Hardfork != "" {
		args = append(args, "--hardfork", o.Hardfork)
	}
	if !o.GenesisTime.IsZero() {
		args = append(args, "--timestamp", strconv.FormatInt(o.GenesisTime.Unix(), 10))
	}
	if !o.OwnFees {
		args = append(args, "--order", "fifo", "--block-base-fee-per-gas", "0")
	}
	if !o.OwnFinality {
		args = append(args, "--slots-in-an-epoch", "1")
	}
	if o.Accounts > 0 {
		args = append(args, "--accounts", strconv.Itoa(o.Accounts))
	}
	return args
}

// Process is a running anvil. Its methods are safe for concurrent use.
type Process struct {
	url     string
	process *program.Process
}

// Start starts anvil and returns once it is listening. The process stops when ctx ends or [Process.Stop] is called. One
// of these must happen, or anvil outlives the calling program. The error is that of [Find], or quotes anvil's output if
// it exited immediately.
func Start(ctx context.Context, opts Options) (*Process, error) {
	if opts.Path == "" {
		var err error
		if opts.Path, err = Find(); err != nil {
			return nil, err
		}
	}
	out := &listenWatcher{next: opts.Output, url: make(chan string, 1)}
	process, err := program.Start(ctx, "anvil", opts.Path, opts.args(), out)
	if err != nil {
		return nil, err
	}
	url, err := process.Await(ctx, out.url, startLimit)
	if err != nil {
		return nil, err
	}
	return &Process{url, process}, nil
}

// URL returns the HTTP URL of the JSON-RPC endpoint, which also accepts WebSocket.
func (p *Process) URL() string { return p.url }

// Done returns a channel that is closed when the process has exited for any reason.
func (p *Process) Done() <-chan struct{} { return p.process.Done() }

// Stop stops the process and waits for it to exit. If it had already exited unexpectedly, the error quotes its output.
func (p *Process) Stop() error { return p.process.Stop() }

// listenWatcher scans anvil's output for the line with its listen address.
type listenWatcher struct {
	next     io.Writer   // receives all output; may be nil
	url      chan string // receives anvil's URL once
	buffered []byte      // output so far, until the URL is sent
	sent     bool
}

// Write implements [io.Writer].
func (a *listenWatcher) Write(data []byte) (int, error) {
	if !a.sent {
		a.buffered = append(a.buffered, data...)
		if address, ok := listenAddress(a.buffered); ok {
			a.url <- "http://" + address
			a.buffered, a.sent = nil, true
		}
	}
	if a.next != nil {
		return a.next.Write(data)
	}
	return len(data), nil
}

// listenAddress returns the address in anvil's "Listening on" line, once text contains the complete line.
func listenAddress(text []byte) (address string, ok bool) {
	_, rest, ok := bytes.Cut(text, []byte("Listening on "))
	if !ok {
		return "", false
	}
	line, _, ok := bytes.Cut(rest, []byte("\n"))
	return strings.TrimSpace(string(line)), ok
}

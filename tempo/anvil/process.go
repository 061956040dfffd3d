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

// startLimit is how long anvil may take until it listens. It needs 0.1 s; a
// machine under load gets the rest.
const startLimit = 30 * time.Second

// Options says what chain to start. The zero value is hardfork T0 with free
// transactions in order of arrival, finality two blocks behind the latest, and a
// block whenever evm_mine is called.
type Options struct {
	// Path is the program; empty means the one that [Find] finds.
	Path string

	// Port is the one to listen on, on loopback. 0 takes any that is free.
	Port uint16

	// Hardfork is one of "t0" to "t4"; empty means anvil's default, T0.
	Hardfork string

	// BlockTime is the time from one block to the next. With 0 blocks come from
	// evm_mine alone.
	BlockTime time.Duration

	// GenesisTime is the time of block 0, in whole seconds; zero means now.
	GenesisTime time.Time

	// OwnFees leaves anvil its own fees and order: a base fee that moves as
	// Ethereum's does, and blocks sorted by the most that a transaction offers.
	OwnFees bool

	// OwnFinality leaves anvil its own finality: the finalized block is block 0
	// until there are 65 blocks, and then 64 blocks behind the latest. Whoever
	// reads at the finalized block sees no payment until then.
	OwnFinality bool

	// Accounts is how many accounts of the public mnemonic have money, from the first on; 0
	// means anvil's ten. Deriving their keys is half of what anvil does until it listens.
	Accounts int

	// Output receives what anvil prints, each request included; nil discards it.
	// Only one goroutine writes to it.
	Output io.Writer
}

// args returns the command line.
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

// Start starts anvil and returns when it listens. The process ends with ctx or by
// [Process.Stop], whichever comes first, and one of them must come: it outlives a
// program that ends without. The error is that of [Find], or quotes what anvil
// said if it ended at once.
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

// URL returns the address of the chain's JSON-RPC over HTTP. WebSocket is at the
// same place.
func (p *Process) URL() string { return p.url }

// Done is closed when the process has ended, asked to or not.
func (p *Process) Done() <-chan struct{} { return p.process.Done() }

// Stop ends the process, if it still runs, and returns when it has ended. The error
// tells that it had ended before, unasked, and quotes what it said.
func (p *Process) Stop() error { return p.process.Stop() }

// announcement takes what anvil prints, and finds the line that says where anvil listens.
type listenWatcher struct {
	next     io.Writer   // is given everything; nil for none
	url      chan string // holds one: where anvil listens
	buffered []byte      // until it was sent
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

// listening returns the address from the line that says where anvil listens, once
// the whole of it is there.
func listenAddress(text []byte) (address string, ok bool) {
	_, rest, ok := bytes.Cut(text, []byte("Listening on "))
	if !ok {
		return "", false
	}
	line, _, ok := bytes.Cut(rest, []byte("\n"))
	return strings.TrimSpace(string(line)), ok
}

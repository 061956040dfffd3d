package processes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/wake"
	"golang.org/x/sync/errgroup"
)

// Up starts the processes that are not running, and waits until every peer reaches a quorum and has joined the gossip
// mesh. The error explains why each peer is not ready, or immediately reports a process that has exited.
//
// If the genesis block does not fund the accounts, Up funds them and waits for finality before it starts the peers.
func (n *Net) Up(ctx context.Context, timeout time.Duration) error {
	processes := n.processes()
	for i, p := range processes {
		if first := i == len(processes)-len(n.state.Spec.peers()); first { // the network's own chain is running by now
			if err := n.fund(ctx); err != nil {
				return err
			}
			if err := n.openVault(ctx); err != nil {
				return err
			}
		}
		running, err := p.running()
		if err != nil {
			return err
		}
		if running {
			if info, err := os.Stat(p.log); err == nil {
				p.begin = info.Size()
			}
			continue
		}
		if err := p.start(ctx, n.program); err != nil {
			return err
		}
	}
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		defer cancel() // do not wait for a process that has exited
		ended <- watch(waiting, processes)
	}()
	errs := n.awaitAll(waiting, timeout)
	if err := errors.Join(errs...); err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	cancel()
	if err := <-ended; err != nil {
		return err
	}
	return errors.Join(errs...)
}

// watch returns an error for the first process that exits, or nil when ctx ends.
func watch(ctx context.Context, processes []*process) error {
	for {
		for _, p := range processes {
			running, err := p.running()
			if err != nil {
				return err
			}
			if !running {
				return fmt.Errorf("%s exited soon after startup: %s", p.name, p.tail())
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		_ = wake.Sleep(ctx, pollInterval) // after the end of ctx, check once more
	}
}

// awaitAll waits until every peer is ready, and returns an error for each one that is not.
func (n *Net) awaitAll(ctx context.Context, timeout time.Duration) []error {
	deadline := time.Now().Add(timeout)
	names := n.Names()
	errs := make([]error, len(names))
	var g errgroup.Group
	for i, name := range names {
		g.Go(func() error {
			// Wait for the quorum first, so that the error names the missing validators.
			for _, what := range []string{"quorum", "mesh"} {
				if errs[i] = n.Wait(ctx, name, what, max(time.Until(deadline), time.Second)); errs[i] != nil {
					break
				}
			}
			return nil
		})
	}
	_ = g.Wait() // the errors are in errs
	for i, err := range errs {
		if err != nil {
			errs[i] = fmt.Errorf("%s: %w", names[i], err)
		}
	}
	return errs
}

// Start starts one peer, unless it is running.
func (n *Net) Start(ctx context.Context, name string) error {
	p, err := n.process(name)
	if err != nil {
		return err
	}
	if running, err := p.running(); err != nil || running {
		return err
	}
	return p.start(ctx, n.program)
}

// Stop stops one peer if it is running.
func (n *Net) Stop(ctx context.Context, name string) error {
	p, err := n.process(name)
	if err != nil {
		return err
	}
	return p.stop(ctx)
}

// process returns the process of a peer or of the chain.
func (n *Net) process(name string) (*process, error) {
	if name == chainName {
		if !n.ownChain() {
			return nil, errors.New("the chain is external, not a process of this testnet")
		}
		return n.chainProcess(), nil
	}
	peers := n.state.Spec.peers()
	at := slices.IndexFunc(peers, func(m peerSpec) bool { return m.Name == name })
	if at < 0 {
		_, err := n.Home(name)
		return nil, err
	}
	return n.peerProcess(peers[at]), nil
}

// Stopped reports whether the testnet has its own chain and that chain is not running.
func (n *Net) Stopped() bool {
	if !n.ownChain() {
		return false
	}
	running, err := n.chainProcess().running()
	return err == nil && !running
}

// PID returns the process id of a peer or of the chain, or an error if it is not running.
func (n *Net) PID(name string) (int, error) {
	p, err := n.process(name)
	if err != nil {
		return 0, err
	}
	switch running, err := p.running(); {
	case err != nil:
		return 0, err
	case !running:
		return 0, fmt.Errorf("%s is not running: start it with allegro testnet up", name)
	}
	return p.pid()
}

// Log returns the path of the log of a peer or of the chain.
func (n *Net) Log(name string) (string, error) {
	p, err := n.process(name)
	if err != nil {
		return "", err
	}
	return p.log, nil
}

// Down stops the peers and then the chain. It succeeds if nothing is running.
func (n *Net) Down(ctx context.Context) error {
	peers := n.peerProcesses()
	errs := make([]error, len(peers))
	var g errgroup.Group
	for i, p := range peers {
		g.Go(func() error {
			errs[i] = p.stop(ctx)
			return nil
		})
	}
	_ = g.Wait() // the errors are in errs
	if n.ownChain() {
		errs = append(errs, n.chainProcess().stop(ctx))
	}
	return errors.Join(errs...)
}

// Remove stops the testnet and deletes it.
func (n *Net) Remove(ctx context.Context) error {
	if err := n.Down(ctx); err != nil {
		return err
	}
	return n.remove()
}

// Row describes one process in the testnet's status table.
type Row struct {
	Name    string   `json:"name"`
	Role    string   `json:"role"` // "chain" for the chain
	Running bool     `json:"running"`
	PID     *int     `json:"pid"`
	PeerID  *string  `json:"peer_id"`
	Address *string  `json:"address"` // the first multiaddr, or the chain's URL
	API     *string  `json:"api"`     // Unix socket
	Metrics *string  `json:"metrics"` // URL
	HTTP    *string  `json:"http"`    // URL of an aggregator's page and API
	Log     string   `json:"log"`
	Height  *string  `json:"height"`
	Quorum  *string  `json:"quorum"` // such as "reaches 2 of 2, 2 needed"
	Problem []string `json:"problems"`
}

// Status describes every process.
func (n *Net) Status(ctx context.Context) ([]Row, error) {
	var all []Row
	if n.ownChain() {
		row, err := n.statusOfChain()
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	peers := n.state.Spec.peers()
	rows := make([]Row, len(peers))
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range peers {
		g.Go(func() (err error) {
			rows[i], err = n.statusOf(ctx, m)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return append(all, rows...), nil
}

func (n *Net) statusOfChain() (Row, error) {
	chain := n.chainProcess()
	url := n.ChainURL()
	row := Row{Name: chainName, Role: chainName, Address: &url, Log: chain.log, Problem: []string{}}
	running, err := chain.running()
	if err != nil {
		return row, err
	}
	row.Running = running
	if pid, err := chain.pid(); running && err == nil {
		row.PID = &pid
	}
	return row, nil
}

func (n *Net) statusOf(ctx context.Context, m peerSpec) (Row, error) {
	p := n.peerProcess(m)
	row := Row{Name: m.Name, Role: string(m.Role), Log: p.log, Problem: []string{}}
	running, err := p.running()
	if err != nil {
		return row, err
	}
	var self api.Self
	if running {
		if _, err := n.awaitAPI(ctx, m.Name, "api", apiWait, &self); err != nil {
			return row, err
		}
	}
	if self.PeerID == "" {
		if err := n.commandJSON(ctx, m.Name, &self, "id"); err != nil {
			return row, err
		}
	}
	row.PeerID = &self.PeerID
	if len(self.Addresses) > 0 {
		row.Address = &self.Addresses[0]
	}
	r := self.Running
	row.Running = running
	if !running || r == nil {
		return row, nil
	}
	quorum := fmt.Sprintf("reaches %d of %d, %d needed", r.Ready.Weight, r.Ready.Total, r.Ready.Threshold)
	row.PID, row.API, row.Metrics, row.HTTP, row.Height, row.Quorum = &r.PID, &r.API, r.Metrics, r.HTTP, r.Chain.Height, &quorum
	row.Problem = append(row.Problem, slices.Concat(r.Problems, r.Ready.Waiting)...) // never nil
	return row, nil
}

// Pages returns the page URLs of the running aggregators, by name.
func (n *Net) Pages(ctx context.Context) (map[string]string, error) {
	rows, err := n.Status(ctx)
	if err != nil {
		return nil, err
	}
	pages := make(map[string]string)
	for _, r := range rows {
		if r.HTTP != nil {
			pages[r.Name] = *r.HTTP
		}
	}
	return pages, nil
}

package processes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	// pollInterval is how often another process's files are polled.
	pollInterval = 20 * time.Millisecond
	// stopGrace is the time for a graceful shutdown.
	stopGrace = 15 * time.Second
	// maxTail is the number of log bytes that an error quotes.
	maxTail = 2 << 10
)

// process is one process of the testnet, running or not.
type process struct {
	name string
	args []string // of the program
	home string   // ALLEGRO_HOME
	lock string   // the file that it locks while it runs
	log  string   // its standard error
	out  string   // its standard output; empty to discard it
	pid  func() (int, error)

	begin int64 // offset in the log at which the current run began
}

// chainProcess returns the process of the network's own chain.
func (n *Net) chainProcess() *process {
	dir := filepath.Join(n.dir, chainName)
	p := &process{
		name: chainName, home: dir, lock: filepath.Join(dir, "lock"), log: filepath.Join(dir, "chain.log"), out: filepath.Join(dir, "chain.json"),
		args: []string{"devchain", "--listen", n.state.ChainAddr, "--data", dir, "--alloc", filepath.Join(n.dir, allocName),
			"--block-time", n.state.Spec.BlockTime.String(), "-o", "json"},
	}
	if n.state.Fork == devchain.T12 {
		p.args = append(p.args, "--fork", string(devchain.T12))
	} else {
		p.args = append(p.args, "--base-fee", fmt.Sprint(uint64(testnet.BaseFee)))
	}
	if n.state.Spec.Tempo != "" {
		p.args = []string{"devchain", "--tempo", n.state.Spec.Tempo, "--listen", n.state.ChainAddr, "--data", dir, "--block-time", n.state.Spec.BlockTime.String(), "-o", "json"}
	}
	if n.state.Spec.kind().OwnNodes {
		p.args = append(p.args, "--fork", string(devchain.T3))
		for i := range n.state.Spec.Validators {
			p.args = append(p.args, "--validator", n.state.NodeKeys[testnet.ValidatorName(i)].String())
		}
	}
	p.pid = func() (int, error) { return pidIn(p.out) }
	return p
}

func (n *Net) peerProcess(m peerSpec) *process {
	home := filepath.Join(n.dir, m.Name)
	p := &process{
		name: m.Name, home: home, lock: filepath.Join(home, "run", "node.lock"), log: filepath.Join(home, "run", "allegro.log"),
		args: []string{string(m.Role), "run", "--quiet"},
	}
	p.pid = func() (int, error) { return pidIn(p.lock) }
	return p
}

// processes returns all processes in the order in which they start.
func (n *Net) processes() []*process {
	var all []*process
	if n.ownChain() {
		all = append(all, n.chainProcess())
	}
	return append(all, n.peerProcesses()...)
}

func (n *Net) peerProcesses() []*process {
	var all []*process
	for _, m := range n.state.Spec.peers() {
		all = append(all, n.peerProcess(m))
	}
	return all
}

// pidIn reads the pid from a JSON file.
func pidIn(path string) (int, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	var holder struct {
		PID int `json:"pid"`
	}
	if err := json.Unmarshal(data, &holder); err != nil || holder.PID <= 0 {
		return 0, fmt.Errorf("%s contains no pid yet", path)
	}
	return holder.PID, nil
}

// running reports whether the process holds its lock.
func (p *process) running() (bool, error) { return home.Held(p.lock) }

// start starts the process detached, and waits until it holds its lock. If it exits instead, the error quotes the end
// of its log.
func (p *process) start(ctx context.Context, program string) error {
	if err := home.MakeFolder(filepath.Dir(p.log)); err != nil { // backups omit this directory
		return fmt.Errorf("starting %s: %w", p.name, err)
	}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("starting %s: %w", p.name, err)
	}
	defer log.Close()
	if err := home.Inherit(p.log); err != nil {
		return fmt.Errorf("starting %s: %w", p.name, err)
	}
	if p.begin, err = log.Seek(0, 2); err != nil {
		return fmt.Errorf("starting %s: %w", p.name, err)
	}
	cmd := exec.Command(program, p.args...)
	cmd.Env = homeEnv(p.home)
	cmd.Stderr = log
	if p.out != "" {
		out, err := os.Create(p.out)
		if err != nil {
			return fmt.Errorf("starting %s: %w", p.name, err)
		}
		defer out.Close()
		if err := home.Inherit(p.out); err != nil {
			return fmt.Errorf("starting %s: %w", p.name, err)
		}
		cmd.Stdout = out
	}
	if err := startDetached(cmd); err != nil {
		return fmt.Errorf("starting %s: %w", p.name, err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		if pid, err := p.pid(); err == nil && pid == cmd.Process.Pid {
			return nil
		}
		select {
		case err := <-ended:
			return fmt.Errorf("%s exited during startup (%v): %s", p.name, err, p.tail())
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return fmt.Errorf("starting %s: %w", p.name, ctx.Err())
		}
	}
}

// tail returns the end of the current run's log.
func (p *process) tail() string {
	data, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	data = bytes.TrimSpace(data[min(int(p.begin), len(data)):])
	if len(data) > maxTail {
		data = data[len(data)-maxTail:]
	}
	return strings.TrimPrefix(string(data), "allegro: ")
}

// stop stops the process, gracefully if possible, and waits until its lock is free.
func (p *process) stop(ctx context.Context) error {
	asked := time.Time{}
	for {
		running, err := p.running()
		if err != nil || !running {
			return err
		}
		pid, err := p.pid()
		if err == nil {
			signal := syscall.SIGTERM
			if !asked.IsZero() && time.Since(asked) > stopGrace {
				signal = syscall.SIGKILL
			}
			if asked.IsZero() || signal == syscall.SIGKILL {
				asked = time.Now()
				if err := kill(pid, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
					return fmt.Errorf("stopping %s (pid %d): %w", p.name, pid, err)
				}
			}
		}
		if err := wake.Sleep(ctx, pollInterval); err != nil {
			return fmt.Errorf("stopping %s: %w", p.name, err)
		}
	}
}

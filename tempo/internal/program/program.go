// Package program runs the program of a chain node beside this one.
package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"
)

const (
	// stopGrace is how long a program may take to end when it is asked to, before it is killed.
	stopGrace = 10 * time.Second
	// maxTail is how much of the end of what it printed an error quotes, in bytes.
	maxTail = 2 << 10
)

// FromEnv returns the path of the program in an environment variable. set is false if the variable is empty.
func FromEnv(variable string) (path string, set bool, err error) {
	name := os.Getenv(variable)
	if name == "" {
		return "", false, nil
	}
	if path, err = exec.LookPath(name); err != nil {
		return "", true, fmt.Errorf("invalid program in %s: %w", variable, err)
	}
	return path, true, nil
}

// Process is a running program. Its methods are safe for concurrent use.
type Process struct {
	name   string // in errors
	cancel context.CancelFunc
	done   chan struct{} // closed when the process has ended
	err    error         // why it ended unasked, set before done is closed
	out    *output
}

// Start starts a program, which errors call name. It ends with ctx or by [Process.Stop], whichever comes
// first, and one of them must come: it outlives a program that ends without. What it prints goes to out too,
// from one goroutine; nil discards it.
func Start(ctx context.Context, name, path string, args []string, out io.Writer) (*Process, error) {
	ctx, cancel := context.WithCancel(ctx)
	p := &Process{name: name, cancel: cancel, done: make(chan struct{}), out: &output{next: out}}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Stdout, cmd.Stderr = p.out, p.out
	cmd.WaitDelay = stopGrace
	if err := startInSession(cmd); err != nil {
		cancel()
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	go func() {
		err := cmd.Wait()
		if ctx.Err() == nil {
			if err == nil {
				err = errors.New("exit status 0")
			}
			p.err = fmt.Errorf("%s exited unexpectedly (%w): %s", name, err, p.out.recent())
		}
		cancel()
		close(p.done)
	}()
	return p, nil
}

// Await waits until the process tells by ready where it listens. A process that does not within limit is
// ended. The error quotes what it printed.
func (p *Process) Await(ctx context.Context, ready <-chan string, limit time.Duration) (url string, err error) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case url = <-ready:
		return url, nil
	case <-p.done:
		select {
		case url = <-ready: // it has listened before it ended
			return url, nil
		default:
		}
		if p.err != nil {
			return "", p.err
		}
		return "", fmt.Errorf("starting %s: %w", p.name, context.Cause(ctx))
	case <-timer.C:
		_ = p.Stop() // the limit is the error
		return "", fmt.Errorf("%s did not start listening within %s: %s", p.name, limit, p.out.recent())
	}
}

// Done is closed when the process has ended, asked to or not.
func (p *Process) Done() <-chan struct{} { return p.done }

// Stop ends the process, if it still runs, and returns when it has ended. The error
// tells that it had ended before, unasked, and quotes what it said.
func (p *Process) Stop() error {
	p.cancel()
	<-p.done
	return p.err
}

// output passes on what a program prints, and keeps the end of it.
type output struct {
	next io.Writer // nil for none

	mu   sync.Mutex // guards tail
	tail []byte
}

// Write implements [io.Writer].
func (o *output) Write(data []byte) (int, error) {
	o.mu.Lock()
	o.tail = append(o.tail, data...)
	o.tail = o.tail[max(0, len(o.tail)-maxTail):]
	o.mu.Unlock()
	if o.next != nil {
		return o.next.Write(data)
	}
	return len(data), nil
}

// end returns the end of what was printed.
func (o *output) recent() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(bytes.TrimSpace(o.tail))
}

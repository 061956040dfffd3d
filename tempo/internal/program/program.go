// Package program runs a chain node as a child process.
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
	// stopGrace is how long a program has to exit after the stop signal, before it is killed.
	stopGrace = 10 * time.Second
	// maxTail is the number of trailing output bytes that an error quotes.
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
	name   string // for error messages
	cancel context.CancelFunc
	done   chan struct{} // closed when the process has exited
	err    error         // describes an unexpected exit; set before done is closed
	out    *output
}

// Start starts a program; name identifies it in errors. The process stops when ctx ends or [Process.Stop] is called.
// One of these must happen, or it outlives the calling program. One goroutine copies its output to out, which may be
// nil.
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

// Await waits until ready delivers the URL at which the process listens. If that takes longer than limit, it stops the
// process. The error quotes the process's output.
func (p *Process) Await(ctx context.Context, ready <-chan string, limit time.Duration) (url string, err error) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case url = <-ready:
		return url, nil
	case <-p.done:
		select {
		case url = <-ready: // it started listening before it exited
			return url, nil
		default:
		}
		if p.err != nil {
			return "", p.err
		}
		return "", fmt.Errorf("starting %s: %w", p.name, context.Cause(ctx))
	case <-timer.C:
		_ = p.Stop() // the timeout is reported instead
		return "", fmt.Errorf("%s did not start listening within %s: %s", p.name, limit, p.out.recent())
	}
}

// Done returns a channel that is closed when the process has exited for any reason.
func (p *Process) Done() <-chan struct{} { return p.done }

// Stop stops the process and waits for it to exit. If it had already exited unexpectedly, the error quotes its output.
func (p *Process) Stop() error {
	p.cancel()
	<-p.done
	return p.err
}

// output forwards a program's output and keeps its last bytes.
type output struct {
	next io.Writer // may be nil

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

func (o *output) recent() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(bytes.TrimSpace(o.tail))
}

package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/webhook")

// Environment variables that a command receives in addition to the peer's own.
const (
	EnvMessageID = "ALLEGRO_MESSAGE_ID"
	EnvTxID      = "ALLEGRO_TX_ID"
	EnvKind      = "ALLEGRO_KIND"
)

// outputGrace is how long to wait for a command's output after it has exited. A child that is still running may keep
// the pipe open.
const outputGrace = time.Second

// Command delivers each message by running a program with the message on its standard input. Create it with
// [NewCommand]. It is safe for concurrent use.
//
// The program must lock the data that it changes. Messages of different payers are delivered concurrently, and a
// program that survives a killed peer can overlap with the redelivery of its own message.
type Command struct {
	path    string
	args    []string
	timeout time.Duration
}

var _ orders.Deliverer = (*Command)(nil)

// NewCommand returns a Command for a program and its arguments. No shell is involved, so each word is exactly one
// argument. It fails if the program is not found.
func NewCommand(words []string) (*Command, error) {
	if len(words) == 0 {
		return nil, errors.New("order command: a program is required")
	}
	path, err := exec.LookPath(words[0])
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return nil, fmt.Errorf("order command: %w", err)
	}
	return &Command{path, words[1:], Timeout}, nil
}

// Deliver implements [orders.Deliverer]. Exit code 0 acknowledges the message. Otherwise the error has the exit status
// and the end of the output. The program and its children are killed after [Timeout] or when ctx ends.
func (c *Command) Deliver(ctx context.Context, id fastpay.ID, m orders.Message) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, fmt.Errorf("it did not exit within %s and was killed", c.timeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, c.path, c.args...)
	cmd.Env = append(os.Environ(), EnvMessageID+"="+orders.MessageID(id, m.Kind), EnvTxID+"="+id.Hex(), EnvKind+"="+string(m.Kind))
	cmd.Stdin = bytes.NewReader(m.Body)
	var out tail
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.WaitDelay = outputGrace
	err := runIsolated(cmd)
	// Only the exit code counts. err is also set if the program succeeded just as it was about to be killed, or left a
	// child that holds its output open.
	if cmd.ProcessState != nil && cmd.ProcessState.Success() {
		logger.Debugw("the order command acknowledged a message", "tx", id, "kind", m.Kind, "output", out.String())
		return nil
	}
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	if out.total == 0 {
		return fmt.Errorf("order command: %w", err)
	}
	return fmt.Errorf("order command: %w: %s", err, &out)
}

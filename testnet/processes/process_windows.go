package processes

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"
)

var errNeedsUnix = fmt.Errorf("%w: the processes of a testnet are stopped by signals, which needs Unix", errors.ErrUnsupported)

func startApart(*exec.Cmd) error { return errNeedsUnix }

func kill(int, syscall.Signal) error { return errNeedsUnix }

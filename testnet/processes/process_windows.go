package processes

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"
)

var errNeedsUnix = fmt.Errorf("%w: a testnet of processes requires Unix signals", errors.ErrUnsupported)

func startDetached(*exec.Cmd) error { return errNeedsUnix }

func kill(int, syscall.Signal) error { return errNeedsUnix }

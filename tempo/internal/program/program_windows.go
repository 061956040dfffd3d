package program

import (
	"errors"
	"fmt"
	"os/exec"
)

// startApart refuses, since Windows has no signal that asks a node to end.
func startApart(*exec.Cmd) error {
	return fmt.Errorf("%w: running a chain node requires Unix signals", errors.ErrUnsupported)
}

package program

import (
	"errors"
	"fmt"
	"os/exec"
)

// startApart refuses, since Windows has no signal that asks a node to end.
func startApart(*exec.Cmd) error {
	return fmt.Errorf("%w: a chain node is stopped by signals, which needs Unix", errors.ErrUnsupported)
}

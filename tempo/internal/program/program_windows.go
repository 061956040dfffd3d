package program

import (
	"errors"
	"fmt"
	"os/exec"
)

// startInSession refuses, since Windows has no signal that asks a node to end.
func startInSession(*exec.Cmd) error {
	return fmt.Errorf("%w: running a chain node requires Unix signals", errors.ErrUnsupported)
}

package program

import (
	"errors"
	"fmt"
	"os/exec"
)

// startInSession always fails, because Windows has no signal to stop a node gracefully.
func startInSession(*exec.Cmd) error {
	return fmt.Errorf("%w: running a chain node requires Unix signals", errors.ErrUnsupported)
}

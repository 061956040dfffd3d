// Package private protects files and directories from other users of the machine. It uses file modes on Unix and access
// control lists on Windows, where modes have no effect.
package private

import (
	"fmt"
	"io/fs"
)

// Check returns an error if other users can read a file with the given mode. The error includes the command that fixes
// it.
func Check(path string, mode fs.FileMode) error {
	how, err := Exposure(path, mode)
	if err != nil || how == "" {
		return err
	}
	return fmt.Errorf("%s %s, others can read it: %s", path, how, Remedy(path, false))
}

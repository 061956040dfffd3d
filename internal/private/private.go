// Package private keeps files and folders from the other users of a machine: by modes on Unix, by
// access control lists on Windows, where modes mean nothing.
package private

import (
	"fmt"
	"io/fs"
)

// Check refuses a file of the given mode that others can read. The error says how to close it.
func Check(path string, mode fs.FileMode) error {
	how, err := Exposure(path, mode)
	if err != nil || how == "" {
		return err
	}
	return fmt.Errorf("%s %s, others can read it: %s", path, how, Remedy(path, false))
}

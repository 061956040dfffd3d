//go:build e2e

package bench

import (
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// A renamed function would silently count as parallel work. Only the e2e tests link a validator.
func TestSerialStagesNameExistingFunctions(t *testing.T) {
	path, err := os.Executable()
	require.NoError(t, err)
	program, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, stage := range serialStages {
		for _, name := range stage.functions {
			// The function table has full import paths, unlike the list of stages.
			require.True(t, bytes.Contains(program, []byte("/"+name)), name)
		}
	}
}

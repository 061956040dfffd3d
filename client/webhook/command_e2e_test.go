//go:build e2e

package webhook

import (
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A child that the command leaves running is not killed and does not affect the acknowledgement.
func TestCommandMayLeaveABackgroundProcess(t *testing.T) {
	c, dir := script(t, "echo $$ >session; "+spawnChild+"exit 0")
	require.NoError(t, unix.Mkfifo(filepath.Join(dir, "alive"), 0o600))
	ended := make(chan error, 1)
	go func() { ended <- c.Deliver(t.Context(), fastpay.ID{1}, accepted) }()
	child := alive(t, dir)
	result := <-ended
	var session int
	_, err := fmt.Sscan(read(t, dir, "session"), &session)
	require.NoError(t, err)
	require.NoError(t, unix.Kill(-session, unix.SIGKILL)) // succeeds only if the child is alive
	require.NoError(t, result)
	_, err = io.ReadAll(child)
	require.NoError(t, err)
}

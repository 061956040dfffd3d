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

// What a command leaves running is its own business, and does not undo that it took the
// message.
func TestCommandMayLeaveSomethingBehind(t *testing.T) {
	c, dir := script(t, "echo $$ >session; "+spawnChild+"exit 0")
	require.NoError(t, unix.Mkfifo(filepath.Join(dir, "alive"), 0o600))
	ended := make(chan error, 1)
	go func() { ended <- c.Deliver(t.Context(), fastpay.ID{1}, accepted) }()
	child := alive(t, dir)
	result := <-ended
	var session int
	_, err := fmt.Sscan(read(t, dir, "session"), &session)
	require.NoError(t, err)
	require.NoError(t, unix.Kill(-session, unix.SIGKILL)) // it lives
	require.NoError(t, result)
	_, err = io.ReadAll(child)
	require.NoError(t, err)
}
